/* The job that erases the faces which earlier versions leave in a shared log (sweep.h). */
#include "service/core/items.h"
#include "service/replication/notices/roster.h"
#include "store/gallery/unowned.h"
#include "store/sharedlog/sweep.h"

#define LOG_SWEEP_REST_MS 5000

_Static_assert(GALLERY_ITEM_MAX == CHANGES_TAG_MAX, "an item's name is its change's tag");

/* Only a store that follows the log can say which of the log's items have ended. */
static bool log_sweep_is_due(void *ctx, struct db_txn *txn)
{
	const struct service *service = ctx;

	(void)txn;
	return roster_is_joined(service) &&
	       sweep_is_due(service->options.cluster.log, writer_position(service->options.writer));
}

static uint64_t log_sweep_backlog(void *ctx, struct db_txn *txn)
{
	const struct service *service = ctx;

	(void)txn;
	if (!roster_is_joined(service))
		return 0;
	return sweep_backlog(service->options.cluster.log,
			     writer_position(service->options.writer));
}

static int log_sweep_find_item(void *ctx, const struct changes_entry *entry,
			       char name[ITEM_NAME_LEN])
{
	return unowned_find_item(((const struct service *)ctx)->options.keys, entry, name);
}

static int log_sweep_has_item(void *ctx, const char *name, bool *out)
{
	struct db_txn txn;
	const int error = db_begin_read(((const struct service *)ctx)->options.db, &txn);

	if (error)
		return error;
	*out = items_have(&txn, name);
	db_abort(&txn);
	return txn.error;
}

/* writer_position may be ahead of the last commit, and a new item would then look as if it had
 * ended. */
static int log_sweep_find_last(const struct service *service, uint64_t *out)
{
	struct changes_place head = {0};
	struct db_txn txn;
	int error = db_begin_read(service->options.db, &txn);

	if (error)
		return error;
	error = changes_head(&txn, &head);
	db_abort(&txn);
	*out = head.sequence;
	return error;
}

static int log_sweep_step(struct job_step *step)
{
	const struct service *service = step->ctx;
	struct sweep_rules rules = {.least_len = UNOWNED_LEAST_LEN,
				    .ctx = step->ctx,
				    .find_item = log_sweep_find_item,
				    .has_item = log_sweep_has_item};

	if (!roster_is_joined(service))
		return BM_ELOG;
	step->rest_ms = LOG_SWEEP_REST_MS;
	return log_sweep_find_last(service, &rules.last)
		       ?: sweep_step(service->options.cluster.log, &rules, &step->more);
}

const struct job log_sweep_job = {
	.name = "log_sweep",
	.place = JOB_THREAD,
	.is_due = log_sweep_is_due,
	.backlog = log_sweep_backlog,
	.step = log_sweep_step,
};
