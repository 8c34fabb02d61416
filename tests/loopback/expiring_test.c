/* While a replay is or may be due, nothing that a lost hold would have kept is erased by time. */
#include "referred.h"

#include "biomatch/v1/recovery_service.pb-c.h"
#include "service/core/expiring.h"
#include "service/enrolment/register/retention.h"

extern const struct job old_cases_job, old_captures_job;

static const struct job *const erasers[] = {&retention_job, &old_cases_job, &old_captures_job};

static void note_loss(struct db_txn *txn, void *unused)
{
	(void)unused;
	audit_note_loss(txn, 0, false);
}

/* A step may begin after the replay has become due, so it must not rely on is_due. */
static void step_all(struct db_txn *txn, void *service)
{
	for (size_t i = 0; i < sizeof(erasers) / sizeof(erasers[0]); i++) {
		struct job_step step = {.ctx = service, .txn = txn};

		assert_int_equal(erasers[i]->step(&step), 0);
	}
}

static void assert_stored(struct loopback *l, uint64_t encounters, bool has_case, bool is_due)
{
	char name[GALLERY_ITEM_MAX + 1] = "case/";
	struct gallery_info gallery;
	struct db_txn txn;
	bool is_held;

	assert_int_equal(db_begin_read(l->db, &txn), 0);
	assert_int_equal(gallery_find_in(&txn, "people", &gallery), 0);
	assert_int_equal(gallery.encounters, encounters);
	assert_int_equal(gallery_next_item(&txn, "case/", name, &is_held), has_case);
	assert_int_equal(retention_job.is_due(l->service, &txn), is_due);
	assert_int_equal(old_cases_job.is_due(l->service, &txn), is_due);
	db_abort(&txn);
}

static uint64_t close_replay(struct loopback *l, bool dry_run)
{
	Biomatch__V1__RepeatErasuresRequest request = BIOMATCH__V1__REPEAT_ERASURES_REQUEST__INIT;
	const Biomatch__V1__RepeatErasuresResponse *reply;

	request.purpose = TEXT("office");
	request.end = BIOMATCH__V1__REPLAY_END__REPLAY_END_DECLARED;
	request.dry_run = dry_run;
	reply = REFERRED_CALL(l, RecoveryService, RepeatErasures, &request);
	assert_non_null(reply);
	return reply->expired;
}

static void test_nothing_is_erased_until_the_wait_ends(void **state)
{
	struct loopback *l = *state;
	Biomatch__V1__RunRetentionRequest run = BIOMATCH__V1__RUN_RETENTION_REQUEST__INIT;
	Biomatch__V1__EnrolRequest request = referred_enrolment(l, "ANN", 1);
	Google__Protobuf__Timestamp end = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__Encounter encounter = BIOMATCH__V1__ENCOUNTER__INIT;

	end.seconds = clock_wall_ms() / 1000 + CLOCK_DAY_S;
	encounter.expires_at = &end;
	request.encounter = &encounter;
	referred_store(l, request);
	referred_open(l, referred_enrolment(l, "BOB", 1));
	loopback_write(l, note_loss, NULL);
	clock_shift_wall(40 * CLOCK_DAY_MS);

	run.purpose = TEXT("office");
	assert_null(REFERRED_CALL(l, AdminService, RunRetention, &run));
	assert_string_equal(referred_reason, "REPLAY_DUE");
	assert_int_equal(close_replay(l, true), 1);
	loopback_write(l, step_all, l->service);
	assert_stored(l, 1, true, false);

	assert_int_equal(close_replay(l, false), 1);
	assert_stored(l, 1, true, true);
	loopback_write(l, step_all, l->service);
	assert_stored(l, 0, false, false);
	/* The mark that the expiry has left is no encounter. */
	clock_shift_wall(41 * CLOCK_DAY_MS + GALLERY_MARK_MS);
	assert_int_equal(close_replay(l, true), 0);
	clock_shift_wall(0);
}

/* A node of a cluster awaits no replay until it has heard from the others. */
static void check_restored_node(struct db_txn *txn, void *service)
{
	struct service *node = calloc(1, sizeof(*node));

	assert_non_null(node);
	node->options = ((struct service *)service)->options;
	node->options.cluster.log = service; /* it is only compared with NULL */
	assert_false(expiring_is_paused(node, txn));
	audit_note_loss(txn, 0, true);
	assert_false(awaited_replay(node, txn));
	assert_true(expiring_is_paused(node, txn));
	free(node);
}

static void test_a_node_waits_until_it_knows_its_loss(void **state)
{
	struct loopback *l = *state;

	loopback_write(l, check_restored_node, l->service);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_nothing_is_erased_until_the_wait_ends),
		cmocka_unit_test(test_a_node_waits_until_it_knows_its_loss),
	};

	return cmocka_run_group_tests_name("expiring", tests, referred_setup, referred_teardown);
}
