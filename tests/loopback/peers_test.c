/* What an endpoint without rights may leave behind: a little of its own, and a number. */
#include "loopback.h"

#include "biomatch/v1/matching_service.pb-c.h"
#include "grpc/health/v1/health.pb-c.h"
#include "store/audit/audit.h"

#define VERIFY    "/biomatch.v1.MatchingService/Verify"
#define WATCH     "/grpc.health.v1.Health/Watch"
#define STRANGER  "biomatch://other/gate-hall/lane/1"
#define MINUTE_MS 60000

static uint64_t log_end(struct loopback *l)
{
	struct audit_receipt head;
	struct db_txn txn;

	assert_int_equal(db_begin_read(l->db, &txn), 0);
	assert_int_equal(audit_head(&txn, &head), 0);
	db_abort(&txn);
	return head.sequence;
}

static void check_sum(struct loopback *l, uint64_t sequence, uint64_t denials)
{
	const Biomatch__V1__AuditEntry *entry;
	struct arena arena;

	arena_init(&arena, 1 << 16);
	entry = loopback_entry(l, sequence, &arena);
	assert_string_equal(entry->operation, "denials");
	assert_string_equal(entry->endpoint, STRANGER);
	assert_string_equal(entry->outcome, "DENIED");
	assert_int_equal(entry->n_reasons, 1);
	assert_string_equal(entry->reasons[0], "PEER_IDENTITY");
	assert_int_equal(entry->denials, denials);
	arena_deinit(&arena);
}

static void be_denied(struct loopback *l, const char *peer)
{
	Biomatch__V1__VerifyRequest request = BIOMATCH__V1__VERIFY_REQUEST__INIT;
	struct exchange x;

	request.purpose = (char *)"gate";
	request.gallery = (char *)"people";
	request.subject_id = (char *)"ada";
	exchange_call(l, &x, VERIFY, peer, &request.base,
		      &biomatch__v1__verify_response__descriptor);
	assert_int_equal(x.status, GRPC_UNAUTHENTICATED);
	exchange_close(&x);
}

static void wait_for_entry(struct loopback *l, uint64_t sequence)
{
	while (log_end(l) < sequence)
		usleep(1000);
}

static void test_denials_are_summed_up(void **state)
{
	struct loopback *l = *state;
	uint64_t before = log_end(l), end;

	for (int i = 0; i < 500; i++)
		be_denied(l, STRANGER);
	end = log_end(l);
	assert_int_equal(end, before + 10);
	/* Another endpoint's are its own. */
	be_denied(l, "biomatch://other/gate-hall/lane/2");
	assert_int_equal(log_end(l), end + 1);
	service_tick(l->service);
	assert_int_equal(log_end(l), end + 1);
	clock_shift_wall(MINUTE_MS + 1000);
	service_tick(l->service);
	wait_for_entry(l, end + 2);
	check_sum(l, end + 2, 490);
	/* A new minute; what is left of it at the end is written down, too. */
	for (int i = 0; i < 11; i++)
		be_denied(l, STRANGER);
	end = log_end(l);
	service_close(l->service);
	wait_for_entry(l, end + 1);
	check_sum(l, end + 1, 1);
	clock_shift_wall(0);
	loopback_service_open(l, 64);
}

static bool opens_watch(struct loopback *l, struct exchange *x, const char *peer)
{
	Grpc__Health__V1__HealthCheckRequest request = GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;

	exchange_open(l, x, WATCH, peer, CLOCK_FOREVER);
	exchange_message(x, &request.base);
	service_call_half_close(x->call);
	exchange_wait_messages(x, 1);
	return !x->finished;
}

/* Of one endpoint, which may be a proxy for many. */
#define WATCHES 4096

static void test_watches_are_limited(void **state)
{
	static struct exchange x[WATCHES];
	struct loopback *l = *state;
	struct exchange more, other;

	for (int i = 0; i < WATCHES; i++)
		assert_true(opens_watch(l, &x[i], LOOPBACK_LANE));
	assert_false(opens_watch(l, &more, LOOPBACK_LANE));
	assert_int_equal(more.status, GRPC_RESOURCE_EXHAUSTED);
	exchange_close(&more);
	assert_true(opens_watch(l, &other, LOOPBACK_ADMIN));
	service_call_cancel(other.call);
	exchange_close(&other);
	service_call_cancel(x[0].call);
	exchange_close(&x[0]);
	assert_true(opens_watch(l, &x[0], LOOPBACK_LANE));
	for (int i = 0; i < WATCHES; i++) {
		service_call_cancel(x[i].call);
		exchange_close(&x[i]);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_denials_are_summed_up),
		cmocka_unit_test(test_watches_are_limited),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("peers", tests, loopback_setup, loopback_teardown);
}
