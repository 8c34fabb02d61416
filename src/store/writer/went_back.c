/*
 * A shared log that went back, through a restore or a wrong failover (docs/machines.md).
 *
 * A node that is ahead of the log reports its position with an ordinary heartbeat. Every node that
 * sees a position beyond the head is cut off, so none begins a second history. The report is in the
 * node's row. It therefore lasts until the log is seeded, or that node is rebuilt or retired.
 */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "log_thread.h"

#define WENT_BACK_PAGE "; follow docs/runbook.md#if-postgresql-went-back"

static uint64_t went_back_head(const struct sharedlog_view *view)
{
	return view->is_begun ? view->head.sequence : 0;
}

/* Returns the node with the most changes. This node's own row may be out of date. */
static struct sharedlog_node went_back_foremost(const struct sharedlog_view *view,
						const struct changes_place *place)
{
	struct sharedlog_node foremost = view->nodes[0];

	foremost.applied = place->sequence;
	for (size_t i = 1; i < view->n_nodes; i++) {
		if (view->nodes[i].applied > foremost.applied)
			foremost = view->nodes[i];
	}
	return foremost;
}

bool went_back_shows(const struct sharedlog_view *view, const struct changes_place *place)
{
	return view->needs_forgotten_key ||
	       went_back_foremost(view, place).applied > went_back_head(view);
}

/* Returns a time by which all changes of this store had been written. */
static int64_t went_back_last_ms(struct db_txn *txn, const struct changes_place *place)
{
	struct changes_contact contact;
	struct changes_entry last;
	const int64_t contact_ms =
		changes_contact(txn, &contact) ? contact.written_ms - contact.age_ms : 0;

	return changes_get(txn, place->sequence, &last) ? contact_ms
							: MAX(contact_ms, last.time_ms);
}

/*
 * Returns BM_EDIVERGED if the log's head is not in the history of this store. A store keeps only
 * its last changes. An earlier head is of another history if it was written after all of them.
 */
static int went_back_find_head(struct log_thread *sharing, const struct changes_place *head,
			       const struct changes_place *place, int64_t deadline_ns)
{
	int64_t last_ms, head_ms;
	struct db_txn txn;
	int error = db_begin_read(sharing->writer->db, &txn);

	if (error)
		return error;
	error = changes_find(&txn, head);
	last_ms = went_back_last_ms(&txn, place);
	db_abort(&txn);
	if (error != BM_EPRUNED && error != BM_ECORRUPT)
		return error;
	error = sharedlog_read_time(sharing->log, head->sequence, deadline_ns, &head_ms);
	if (error)
		return error;
	return last_ms && head_ms > last_ms && head_ms <= clock_latest_ms() ? BM_EDIVERGED : 0;
}

static int went_back_report(struct log_thread *sharing, uint64_t position, int64_t deadline_ns)
{
	log_thread_describe(sharing);
	sharedlog_clear(sharing->log);
	if (!sharedlog_commit(sharing->log, position, deadline_ns))
		return 0;
	sharedlog_disconnect(sharing->log);
	return BM_ELOG;
}

static void went_back_tell(struct log_thread *sharing, const struct sharedlog_view *view,
			   const struct changes_place *place)
{
	const struct sharedlog_node foremost = went_back_foremost(view, place);
	char why[WRITER_MESSAGE_MAX] =
		"the log is under a dated key that this node has forgotten" WENT_BACK_PAGE;

	if (foremost.applied > went_back_head(view))
		snprintf(why, sizeof(why),
			 "the log ends at change %" PRIu64
			 ", and node %s has %" PRIu64 WENT_BACK_PAGE,
			 went_back_head(view), foremost.name, foremost.applied);
	if (trouble_note(sharing, why))
		log_error("log_went_back", "reason=%s", why);
}

static int went_back_judge(struct log_thread *sharing, const struct sharedlog_view *view,
			   const struct changes_place *place, int64_t deadline_ns)
{
	const uint64_t head = went_back_head(view);
	int error = 0;

	log_thread_note_nodes(sharing, view);
	atomic_store(&sharing->head_sequence, head);
	if (head && head <= place->sequence)
		error = went_back_find_head(sharing, &view->head, place, deadline_ns);
	/* A node that stops withdraws its report, so that the other history can continue. */
	if (error == BM_EDIVERGED && view->nodes[0].applied > head)
		return went_back_report(sharing, 0, deadline_ns) ?: error;
	error = error ?: went_back_report(sharing, place->sequence, deadline_ns);
	if (error)
		return error;
	atomic_store(&sharing->is_ahead, place->sequence > head || view->needs_forgotten_key);
	went_back_tell(sharing, view, place);
	return BM_EWENTBACK;
}

int went_back_check(struct log_thread *sharing, int64_t deadline_ns)
{
	const bool was_node = atomic_load(&sharing->joined) || contact_is_recalled(sharing->writer);
	const struct sharedlog_view *view;
	struct changes_place place;
	int error = log_thread_place(sharing, &place);

	/* It reads no entry, because this node may be unable to open them. */
	if (!error)
		error = sharedlog_read(sharing->log, place.sequence, 0, deadline_ns, &view);
	if (error)
		return error;
	/* A store that has never followed a log must not hold this one up. Its join refuses it. */
	if (went_back_shows(view, &place) && (was_node || place.sequence <= went_back_head(view)))
		return went_back_judge(sharing, view, &place, deadline_ns);
	atomic_store(&sharing->is_ahead, false);
	return 0;
}
