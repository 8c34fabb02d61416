/* One record says that a replay is due. It keeps the earliest beginning, and the graver cause. */
#include "store/audit/fork.h"

#include "log.h"

static struct audit_replay_due promote_at(struct db_txn *txn, int64_t since_ms)
{
	audit_set_replay_due(txn, audit_add_promotion(audit_replay_due(txn), since_ms));
	return audit_replay_due(txn);
}

static void assert_due(struct audit_replay_due due, bool after_promotion, int64_t since_ms)
{
	assert_true(audit_awaits_replay(due, false));
	assert_int_equal(audit_awaits_after_promotion(due), after_promotion);
	assert_int_equal(due.since_ms, since_ms);
}

static void test_two_losses_need_one_replay(void **state)
{
	const struct test_log *t = *state;
	struct db_txn txn;

	assert_int_equal(db_begin_write(t->db, &txn), 0);
	assert_due(promote_at(&txn, 100), true, 100);
	assert_true(audit_awaits_replay(audit_replay_due(&txn), true));
	assert_due(promote_at(&txn, 200), true, 100);
	audit_note_loss(&txn, 300, false);
	assert_due(audit_replay_due(&txn), false, 100);
	assert_due(promote_at(&txn, 400), false, 100);

	audit_set_replay_due(&txn, audit_decide_replay(audit_replay_due(&txn), false));
	assert_false(audit_awaits_replay(audit_replay_due(&txn), false));
	assert_due(promote_at(&txn, 500), true, 500);
	audit_set_replay_due(&txn, audit_decide_replay(audit_replay_due(&txn), false));
	assert_false(audit_awaits_replay(audit_replay_due(&txn), false));

	/* A restored standby that is promoted before it has caught up keeps its gates closed. */
	audit_note_loss(&txn, 600, true);
	assert_due(promote_at(&txn, 700), false, 600);
	db_abort(&txn);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_two_losses_need_one_replay, test_log_setup,
						test_log_teardown),
	};

	return cmocka_run_group_tests_name("fork", tests, NULL, NULL);
}
