/* The nodes agree on whether a restore still awaits its replay (core/awaited.h). */

#include "base/clock.h"
#include "roster.h"

struct roster_replay_job {
	struct writer_job job;
	const struct roster *roster;
	struct audit_replay_due due;
};

/*
 * Returns whether the log has outlived the loss of this node. PostgreSQL cannot return to a backup
 * of its files without a start. A node that has posted since has either noticed that the log went
 * back, or was restored, too, and has posted that a replay is awaited.
 */
static bool roster_vouches_for_log(const struct roster *roster)
{
	for (size_t i = 0; i < roster->n; i++) {
		const int64_t at_us = roster->nodes[i].state.at_us;

		if (at_us > roster->started_us && at_us <= roster->now_us)
			return true;
	}
	return false;
}

static struct audit_replay_due roster_weigh_replay(const struct roster *roster,
						   struct audit_replay_due own)
{
	struct audit_replay_due due = own;

	for (size_t i = 0; i < roster->n; i++) {
		if (roster->nodes[i].state.replay.round > due.round)
			due = roster->nodes[i].state.replay;
	}
	if (!audit_has_pending_loss(own) ||
	    (own.pending == AUDIT_MAY_CATCH_UP && roster_vouches_for_log(roster)))
		return audit_decide_replay(due, due.round % 2);
	if (due.round % 2 == 0)
		due.since_ms = own.since_ms;
	return audit_decide_replay(due, true);
}

/* A replay may have ended since the job was made, so the record is read again. */
static int roster_store_replay(struct writer_job *job, struct gallery_store *store,
			       struct db_txn *txn)
{
	struct roster_replay_job *own = (void *)job;

	(void)store;
	own->due = roster_weigh_replay(own->roster, audit_replay_due(txn));
	audit_set_replay_due(txn, own->due);
	return txn->error;
}

int roster_agree_on_replay(struct service *service, const struct roster *roster,
			   struct audit_replay_due *out)
{
	struct roster_replay_job own = {
		.job = {.apply = roster_store_replay, .deadline_ns = CLOCK_FOREVER},
		.roster = roster};
	struct db_txn txn;
	int error = db_begin_read(service->options.db, &txn);

	if (error)
		return error;
	*out = audit_replay_due(&txn);
	db_abort(&txn);
	if (!out->pending && roster_weigh_replay(roster, *out).round == out->round)
		return 0;
	error = writer_run(service->options.writer, &own.job);
	*out = own.due;
	return error;
}
