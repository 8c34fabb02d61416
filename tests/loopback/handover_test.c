/* A leader that stops leaves its standby with every change that it has acknowledged. */
#include "loopback.h"

#include "biomatch/v1/admin_service.pb-c.h"

#define CHANGES "/biomatch.v1.AdminService/StreamChanges"
#define ENROL   "/biomatch.v1.EnrolmentService/Enrol"

static void allow_standbys(struct loopback *l)
{
	char path[128];
	FILE *policy;

	service_close(l->service);
	loopback_path(l, "policy.yaml", path);
	policy = fopen(path, "ae");
	assert_non_null(policy);
	assert_true(fputs("  - {name: copy, legal_basis: test, classes: [admin], "
			  "operations: [follow]}\n",
			  policy) >= 0);
	assert_int_equal(fclose(policy), 0);
	loopback_service_open(l, 64);
}

/* Confirms each message, as the transport does. A heartbeat may come before the end. */
static void read_to_the_end(struct exchange *x)
{
	for (bool finished = false; !finished;) {
		unsigned messages;

		pthread_mutex_lock(&x->lock);
		messages = x->messages;
		finished = x->finished;
		pthread_mutex_unlock(&x->lock);
		service_call_sent(x->call);
		exchange_wait_messages(x, messages + 1);
	}
}

static bool accepts_a_call(struct loopback *l)
{
	struct exchange x = {0};

	exchange_open(l, &x, ENROL, LOOPBACK_LANE, CLOCK_FOREVER);
	if (!x.call)
		return false;
	service_call_cancel(x.call);
	exchange_close(&x);
	return true;
}

/* Requests that were under way when the daemon began to stop still arrive. */
static void test_no_call_follows_the_last_change(void **state)
{
	Biomatch__V1__StreamChangesRequest request = BIOMATCH__V1__STREAM_CHANGES_REQUEST__INIT;
	struct loopback *l = *state;
	struct exchange standby = {0};

	allow_standbys(l);
	exchange_open(l, &standby, CHANGES, LOOPBACK_ADMIN, CLOCK_FOREVER);
	exchange_message(&standby, &request.base);
	service_call_half_close(standby.call);
	exchange_wait_messages(&standby, 1);
	service_drain(l->service);
	assert_true(accepts_a_call(l));
	read_to_the_end(&standby);
	assert_string_equal(standby.reason, "SHUTTING_DOWN");
	exchange_close(&standby);
	assert_false(accepts_a_call(l));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		LOOPBACK_TEST(test_no_call_follows_the_last_change),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("handover", tests, NULL, NULL);
}
