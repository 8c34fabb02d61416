/*
 * A follower of a version before 11 could lose items, or keep erased ones. This finds that out, by
 * the tally of items. A leader sends its tally with the end of its log. In a shared log, every
 * change of an item has the tally of the node that made it. A node also logs its own once it has
 * caught up, and when its finding changes, so that the others compare while nothing is written.
 *
 * Page: docs/runbook.md
 * Tests: e2e/records_test e2e/records_former_test
 */
#include "agreement.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "service/core/feature.h"
#include "store/db/db.h"
#include "watch/metrics/scrape.h"

/* A node that has not had the whole log for longer does not know where that ends. */
#define AGREEMENT_FRESH_MS 5000

struct agreement {
	atomic_bool differs;
	bool has_caught_up;         /* since the start; the tick's thread */
	atomic_uint wanted, stated; /* statements of the tally */
	unsigned stating;           /* by the step under way; the writer's thread */
};

static const struct rpc *const rpcs[] = {NULL};

/* Returns whether that is news. */
static bool agreement_note(struct service *service, bool differs, const char *advice)
{
	if (atomic_exchange(&service->agreement->differs, differs) == differs)
		return false;
	if (differs)
		log_error("records_differ", "message=%s", advice);
	else
		log_notice("records_agree", NULL);
	return true;
}

bool agreement_compare(struct service *service, uint64_t sequence, uint64_t tally)
{
	struct changes_place here;
	struct db_txn txn;
	bool differs;

	if (!tally || db_begin_read(service->options.db, &txn))
		return atomic_load(&service->agreement->differs);
	differs = gallery_tally(&txn) != tally;
	if (!changes_head(&txn, &here) && !txn.error && here.sequence == sequence)
		agreement_note(
			service, differs,
			"this standby has diverged: its cases, lists or look-alikes are not "
			"the leader's; stop it, move its store aside, and restore a backup of the "
			"leader");
	db_abort(&txn);
	return atomic_load(&service->agreement->differs);
}

/* What a node's store says; false unless the node is at the end of the log, where that counts. */
static bool agreement_read(struct service *service, enum gallery_agreement *found, bool *has_items)
{
	struct writer_log_stat log;
	struct changes_place here;
	struct db_txn txn;
	int error = db_begin_read(service->options.db, &txn);

	if (error)
		return false;
	*found = gallery_agreement(&txn);
	*has_items = db_count(&txn, DB_ITEM_OWNERS);
	error = changes_head(&txn, &here);
	db_abort(&txn);
	/* After the store, so that this end is not older than what the store has followed. */
	writer_log_stat(service->options.writer, &log);
	return !error && log.is_shared && log.connected && log.age_ms <= AGREEMENT_FRESH_MS &&
	       here.sequence >= log.head;
}

static void agreement_tick(struct service *service)
{
	struct agreement *agreement = service->agreement;
	enum gallery_agreement found;
	bool has_items, states;

	if (!agreement_read(service, &found, &has_items))
		return;
	/* An upgraded node may have lost its only items. */
	states = !agreement->has_caught_up &&
		 (has_items || gallery_store_was_upgraded(service->options.store));
	agreement->has_caught_up = true;
	if (found != GALLERY_UNCOMPARED)
		states |=
			agreement_note(service, found == GALLERY_DIFFERS,
				       "this node and another have diverged in their cases, lists "
				       "or look-alikes; stop the one that was away, move its "
				       "store aside, and start it again");
	if (states)
		atomic_fetch_add(&agreement->wanted, 1);
}

static bool agreement_is_due(void *ctx, struct db_txn *txn)
{
	struct service *service = ctx;
	const struct agreement *agreement = service->agreement;
	struct writer_log_stat log;

	(void)txn;
	writer_log_stat(service->options.writer, &log);
	return log.is_shared && log.connected &&
	       atomic_load(&agreement->wanted) != atomic_load(&agreement->stated);
}

static int agreement_state(struct job_step *step)
{
	struct service *service = step->ctx;

	service->agreement->stating = atomic_load(&service->agreement->wanted);
	return gallery_state_tally(service->options.store, step->txn, clock_wall_ms());
}

static void agreement_stated(void *ctx, int error)
{
	struct agreement *agreement = ((struct service *)ctx)->agreement;

	if (!error)
		atomic_store(&agreement->stated, agreement->stating);
}

static const struct job agreement_job = {
	.name = "agreement",
	.place = JOB_SHARED,
	.is_due = agreement_is_due,
	.step = agreement_state,
	.done = agreement_stated,
};

static int agreement_open(struct service *service)
{
	service->agreement = calloc(1, sizeof(*service->agreement));
	return service->agreement ? 0 : BM_ENOMEM;
}

static void agreement_close(struct service *service)
{
	free(service->agreement);
}

static void agreement_write_metrics(struct service *service, struct scrape *out)
{
	metric_records_differ(out, atomic_load(&service->agreement->differs));
}

const struct feature agreement_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&agreement_job),
	.open = agreement_open,
	.tick = agreement_tick,
	.close = agreement_close,
	.write_metrics = agreement_write_metrics,
};
