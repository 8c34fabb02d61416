/*
 * How a node comes to the shared log: its store is where the log has been, and its audit log ends
 * as the shared one does.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "handover.h"
#include "log_thread.h"
#include "round.h"
#include "store/audit/audit.h"
#include "store/audit/fork.h"

/* Steps on the writer's thread that need the log and a write transaction. */
struct joining {
	struct writer_task task;
	struct writer *writer;
	struct log_thread *sharing;
	struct sharedlog *log;
	struct changes_place base;
	char node[AUDIT_NODE_LEN];
	struct handover handover;
	struct db_txn txn;
	int64_t deadline_ns;
	size_t restored;
	int error;
};

__attribute__((format(printf, 3, 4))) static int join_fail(char message[WRITER_MESSAGE_MAX],
							   int error, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(message, WRITER_MESSAGE_MAX, format, args);
	va_end(args);
	return error;
}

static void join_adopt(struct writer_task *task)
{
	struct joining *joining = (struct joining *)task;

	joining->error = db_begin_write(joining->writer->db, &joining->txn);
	if (joining->error)
		return;
	joining->error = changes_adopt(&joining->txn, &joining->base);
	if (joining->error)
		db_abort(&joining->txn);
	else
		joining->error =
			writer_commit(joining->writer, &joining->txn, joining->base.sequence);
}

static int join_take_audit(void *ctx, uint64_t sequence, struct bytes packed)
{
	struct joining *joining = ctx;

	(void)sequence;
	writer_beat(joining->writer);
	return audit_restore_row(&joining->txn, packed);
}

/* A daemon that ended between the two commits of a round lacks the entries of the first. */
static void join_restore_audit(struct writer_task *task)
{
	struct joining *joining = (struct joining *)task;
	struct audit_receipt head;

	joining->error = db_begin_write(joining->writer->db, &joining->txn);
	if (joining->error)
		return;
	joining->error = audit_head(&joining->txn, &head);
	/* What a lost disk had not shipped is gone, and its numbers are used again. */
	if (!joining->error && !head.sequence && !audit_fork_is_noted(&joining->txn)) {
		audit_fork_note(&joining->txn,
				&(struct audit_fork){.now_ms = clock_wall_ms(),
						     .returned_to_ms = AUDIT_FORK_REBUILT});
		audit_note_loss(&joining->txn, 0, true);
	}
	if (!joining->error)
		joining->error =
			sharedlog_read_audit(joining->log, head.sequence, joining->deadline_ns,
					     join_take_audit, joining, &joining->restored);
	if (joining->error)
		db_abort(&joining->txn);
	else
		joining->error = db_commit(&joining->txn);
}

/* A restore gets its entry only now, after the entries that the shared log has kept. */
static void join_enter_restore(struct writer_task *task)
{
	struct joining *joining = (struct joining *)task;

	joining->error = db_begin_write(joining->writer->db, &joining->txn);
	if (joining->error)
		return;
	/* A node with a full disk still has to start. */
	if (!db_has_room(joining->writer->db))
		audit_set_node(&joining->txn, joining->node);
	joining->error = audit_fork_enter(&joining->txn);
	if (!joining->error)
		joining->error = writer_commit(joining->writer, &joining->txn,
					       writer_position(joining->writer));
	db_abort(&joining->txn);
}

/* The log's view of the place that this node is at, if it has been there. */
static int join_look(struct joining *joining, struct changes_place *place,
		     struct audit_receipt *audit, const struct sharedlog_view **view)
{
	struct db_txn txn;
	int error = db_begin_read(joining->writer->db, &txn);

	if (error)
		return error;
	error = changes_head(&txn, place);
	if (!error)
		error = audit_head(&txn, audit);
	db_abort(&txn);
	/* With the place itself, to compare. */
	return error ? error
		     : sharedlog_read(joining->log, place->sequence ? place->sequence - 1 : 0, 1,
				      joining->deadline_ns, view);
}

static bool join_was_here(const struct sharedlog_view *view, const struct changes_place *place)
{
	return !memcmp(&view->base, place, sizeof(*place)) ||
	       (view->n && !memcmp(&view->entries[0].place, place, sizeof(*place)));
}

static int join_begin(struct joining *joining, const struct changes_place *place,
		      char message[WRITER_MESSAGE_MAX])
{
	if (place->sequence)
		return join_fail(message, BM_ELOGDIVERGED,
				 "the shared log is empty and this store is not; fill the log with "
				 "biomatchd --log-seed");
	if (joining->sharing->options.lacks_dated_key)
		return join_fail(message, BM_ECONF, SHAREDLOG_NEEDS_DATED SHAREDLOG_MAKE_DATED);
	return sharedlog_begin(joining->log, place, joining->deadline_ns);
}

/* An empty store follows from the beginning. */
static int join_from_base(struct joining *joining, const struct sharedlog_view *view)
{
	joining->base = view->base;
	joining->task = (struct writer_task){.run = join_adopt};
	writer_send(joining->writer, &joining->task);
	return joining->error;
}

static int join_refuse_history(uint64_t position, char message[WRITER_MESSAGE_MAX])
{
	return join_fail(message, BM_ELOGDIVERGED,
			 "this store holds change %llu, which the shared log does not have there; "
			 "keep this store, and see docs/runbook.md#failures-of-a-cluster",
			 (unsigned long long)position);
}

static int join_place(struct joining *joining, char message[WRITER_MESSAGE_MAX])
{
	const struct sharedlog_view *view;
	struct audit_receipt audit;
	struct changes_place place;
	int error = join_look(joining, &place, &audit, &view);

	if (!error && !view->is_begun) {
		error = join_begin(joining, &place, message);
		if (!error)
			error = join_look(joining, &place, &audit, &view);
	}
	if (!error && place.sequence < view->base.sequence)
		return join_fail(message, place.sequence ? BM_ELOGDIVERGED : BM_EPRUNED,
				 "%s; move data.mdb aside, and restore a recent backup, or copy a "
				 "running node with biomatchd --join",
				 place.sequence
					 ? "the shared log begins after this store ends"
					 : "the shared log does not reach back to an empty store");
	if (error || join_was_here(view, &place))
		return error;
	if (!place.sequence)
		return join_from_base(joining, view);
	return join_refuse_history(place.sequence, message);
}

static void join_drop_audit(struct writer_task *task)
{
	struct joining *joining = (struct joining *)task;

	writer_beat(joining->writer);
	joining->error = handover_drop(&joining->handover);
}

/*
 * Does what the restore could not do without PostgreSQL. It makes no copy of another node's log,
 * so PostgreSQL must have all of it. The log's thread continues what outlasts the deadline.
 */
static int join_hand_over(struct joining *joining)
{
	struct handover *handover = &joining->handover;
	const struct sharedlog_view *view;
	struct audit_receipt audit;
	struct changes_place place;
	int error = join_look(joining, &place, &audit, &view);

	if (error)
		return error;
	memcpy(joining->node, view->nodes[0].name, sizeof(joining->node) - 1);
	*handover = (struct handover){
		.db = joining->writer->db, .log = joining->log, .node = joining->node};
	error = handover_plan(handover, joining->deadline_ns);
	if (*handover->owner.name && handover->owner.last < handover->last)
		return error;
	while (!error && handover->drops) {
		joining->task = (struct writer_task){.run = join_drop_audit};
		writer_send(joining->writer, &joining->task);
		error = joining->error;
		if (!error && clock_monotonic_ns() >= joining->deadline_ns)
			error = BM_ELOG;
	}
	return error;
}

static int join_audit(struct joining *joining, char message[WRITER_MESSAGE_MAX])
{
	const struct sharedlog_view *view = NULL;
	struct audit_receipt audit;
	struct changes_place place;
	int error = join_look(joining, &place, &audit, &view);

	while (!error && audit.sequence < view->audit.sequence) {
		joining->task = (struct writer_task){.run = join_restore_audit};
		writer_send(joining->writer, &joining->task);
		error = joining->error;
		if (!error && !joining->restored)
			error = BM_EAUDIT;
		if (!error)
			error = join_look(joining, &place, &audit, &view);
	}
	if (!error) {
		struct db_txn txn;

		sharedlog_clear(joining->log);
		error = db_begin_read(joining->writer->db, &txn);
		if (!error)
			error = round_add_audit(joining->log, view, &txn, 1);
		db_abort(&txn);
		sharedlog_clear(joining->log);
	}
	if (error == BM_EAUDIT && view && contact_is_recalled(joining->writer))
		error = audit_branch_mend(joining->sharing, view->audit.sequence,
					  joining->deadline_ns);
	if (error == BM_EAUDIT)
		return join_fail(
			message, error,
			"the shared log has another audit log under this node's name; give "
			"the node a name of its own, or move its store aside and run biomatchd "
			"--join");
	return error;
}

int log_thread_join(struct log_thread *sharing, char message[WRITER_MESSAGE_MAX])
{
	const int64_t patience_ns = sharing->options.patience_ms * CLOCK_NS_PER_MS;
	int error = sharedlog_connect(sharing->log, clock_monotonic_ns() + patience_ns);
	struct joining joining = {
		.writer = sharing->writer,
		.sharing = sharing,
		.log = sharing->log,
		.deadline_ns = clock_monotonic_ns() + patience_ns,
	};

	message[0] = '\0';
	if (!error)
		error = went_back_check(sharing, joining.deadline_ns);
	if (error == BM_EDIVERGED)
		return join_refuse_history(writer_position(sharing->writer), message);
	if (error == BM_ELOGDIVERGED)
		return join_fail(message, error, "%s", sharedlog_error(sharing->log));
	if (!error)
		error = join_place(&joining, message);
	if (!error)
		error = join_hand_over(&joining) ?: join_audit(&joining, message);
	if (!error) {
		joining.task = (struct writer_task){.run = join_enter_restore};
		writer_send(joining.writer, &joining.task);
		error = joining.error;
	}
	if (!error)
		atomic_store(&sharing->joined, true);
	return error;
}
