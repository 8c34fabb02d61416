#include "round.h"
#include "log_thread.h"

#include <stdlib.h>

#include "base/clock.h"
#include "store/audit/audit.h"
#include "store/audit/fork.h"

/*
 * How long the writer's thread waits for a commit of the shared log, and how long where a decision
 * waits for the thread. Then the round makes room, and takes its own changes from the log like
 * those of others.
 */
#define HOLD_MS       250
#define HOLD_SHORT_MS 25
/* How often it looks whether one waits. */
#define HOLD_STEP_MS 5
/* For how long a round may have waited for the thread with the log locked: the server ends that. */
#define LATE_MS 1000

/* The jobs of a round whose commit is in doubt, by the entries that they left in the audit log. */
struct doubt_record {
	uint64_t sum;
	uint64_t first, last;
};

static struct bytes doubt_key(void)
{
	return bytes_of_text("sharedlog-doubt");
}

void round_forget_doubt(struct db_txn *txn)
{
	db_delete(txn, DB_META, doubt_key());
}

/* Decides about the round before, once the log is locked: by then its commit has ended. */
static int doubt_settle(struct round *round, struct db_txn *txn)
{
	struct doubt_record doubt;
	struct bytes value;

	if (!db_get(txn, DB_META, doubt_key(), &value))
		return txn->error;
	if (value.len != sizeof(doubt) || db_record_check(value, sizeof(doubt)))
		return BM_ECORRUPT;
	memcpy(&doubt, value.data, sizeof(doubt));
	db_delete(txn, DB_META, doubt_key());
	if (round->view->audit.sequence >= doubt.last) {
		for (unsigned i = 0; i < round->n; i++)
			round->group[i].was_made = round->group[i].in_doubt;
		return txn->error;
	}
	return audit_withdraw(txn, doubt.first, doubt.last, clock_wall_ms(), BM_ELOG);
}

/* Called by the gallery for everything that a job erases. */
static int round_on_erased(void *ctx, const uint8_t owner[REQUESTS_OWNER_LEN], struct bytes tag)
{
	struct round *round = ctx;
	struct erasure *erasure =
		round->n_erasures ? &round->erasures[round->n_erasures - 1] : NULL;

	/* The log is erased before it gets this round's changes, so the last erasure covers this
	 * one. */
	if (round->n_erasures && !erasure->tag_len &&
	    !memcmp(erasure->owner, owner, CHANGES_OWNER_LEN))
		return 0;
	if (round->n_erasures == round->room) {
		size_t room = round->room ? round->room * 2 : 16;
		struct erasure *more = realloc(round->erasures, room * sizeof(*more));

		if (!more)
			return BM_ENOMEM;
		round->erasures = more;
		round->room = room;
	}
	assert(tag.len <= CHANGES_TAG_MAX);
	erasure = &round->erasures[round->n_erasures++];
	memcpy(erasure->owner, owner, CHANGES_OWNER_LEN);
	if (tag.len)
		memcpy(erasure->tag, tag.data, tag.len);
	erasure->tag_len = tag.len;
	return 0;
}

/* Leaves the jobs after the first n to the next round. They fail if this one ends in doubt. */
static void round_leave_jobs(struct round *round, unsigned n)
{
	while (round->n > n)
		round->group[--round->n].error = BM_ELOG;
}

static void round_run_jobs(struct round *round, struct db_txn *txn)
{
	struct gallery_store *store = round->writer->store;

	gallery_store_set_erased(store, round_on_erased, round);
	for (unsigned i = 0; i < round->n; i++) {
		size_t before = round->n_erasures;

		writer_run_member(round->writer, &round->group[i], txn);
		/* One that failed has erased nothing. */
		if (round->group[i].error)
			round->n_erasures = before;
		if (round->is_locked && i + 1 < round->n && budget_is_spent(round->writer, txn))
			round_leave_jobs(round, i + 1);
	}
	gallery_store_set_erased(store, NULL, NULL);
}

static int round_add_changes(const struct round *round, struct db_txn *txn,
			     const struct changes_place *from)
{
	uint8_t owner[CHANGES_OWNER_LEN];
	struct changes_entry entry;
	struct bytes tag = {0};
	int error = 0;

	for (uint64_t i = from->sequence + 1; !error && i <= round->place.sequence; i++) {
		error = changes_get(txn, i, &entry);
		if (!error) {
			bool is_owned = changes_owner(txn, i, owner, &tag);

			sharedlog_add_entry(round->log, &entry, is_owned ? owner : NULL, tag);
		}
	}
	return error ? error : txn->error;
}

static int round_add_requests(const struct round *round, struct db_txn *txn)
{
	struct requests_record record;

	for (unsigned i = 0; i < round->n; i++) {
		const struct member *member = &round->group[i];
		const struct writer_job *job = member->job;

		if (member->error || job->repeated || !job->has_request)
			continue;
		if (!requests_get(txn, job->id.request, &record))
			return txn->error ? txn->error : BM_ECORRUPT;
		sharedlog_add_request(round->log, &record, job->owners, job->n_owners);
	}
	return 0;
}

/* A restored log may lack entries that this node has shipped, and has archived since. */
static int round_skip_archived(struct sharedlog *log, const struct sharedlog_view *view,
			       struct db_txn *txn, uint64_t *next)
{
	char node[AUDIT_NODE_LEN];
	uint64_t first;
	const int error = audit_first(txn, &first);

	if (!error && first > *next && audit_get_node(txn, node) &&
	    !strcmp(node, view->nodes[0].name)) {
		*next = first;
		sharedlog_skip_audit(log);
	}
	return error;
}

int round_add_audit(struct sharedlog *log, const struct sharedlog_view *view, struct db_txn *txn,
		    uint64_t max)
{
	const struct sharedlog_audit *there = &view->audit;
	uint64_t next = there->sequence + 1, last;
	uint8_t hash[AUDIT_HASH_LEN];
	struct audit_receipt head;
	struct bytes packed;
	int error = audit_head(txn, &head);

	if (!error && !there->hash.len)
		error = audit_first(txn, &next);
	/* The two agree on what both have, as far as it was not pruned here. */
	if (!error && there->hash.len && audit_get(txn, there->sequence, &packed)) {
		error = audit_hash(packed, hash);
		if (!error && (there->hash.len != sizeof(hash) ||
			       memcmp(hash, there->hash.data, sizeof(hash)) != 0))
			error = BM_EAUDIT;
	} else if (!error && there->hash.len) {
		error = round_skip_archived(log, view, txn, &next);
	}
	if (error || head.sequence < next || !next)
		return error;
	last = head.sequence - next < max ? head.sequence : next + max - 1;
	for (; !error && next <= last; next++) {
		if (!audit_get(txn, next, &packed))
			return txn->error ? txn->error : BM_EAUDIT;
		if (next == last)
			error = audit_hash(packed, hash);
		sharedlog_add_audit(log, next, packed, hash);
	}
	return error ? error : txn->error;
}

/* Copies what the round has added to the audit log, in case that the transaction is undone. */
static int round_keep_audit(struct audit_span *audit, struct db_txn *txn, uint64_t last)
{
	struct bytes packed;

	for (uint64_t i = audit->before + 1; i <= last; i++) {
		uint8_t *more;

		if (!audit_get(txn, i, &packed))
			return txn->error ? txn->error : BM_EAUDIT;
		more = realloc(audit->packed, audit->len + sizeof(size_t) + packed.len);
		if (!more)
			return BM_ENOMEM;
		audit->packed = more;
		memcpy(more + audit->len, &packed.len, sizeof(size_t));
		memcpy(more + audit->len + sizeof(size_t), packed.data, packed.len);
		audit->len += sizeof(size_t) + packed.len;
	}
	return 0;
}

static bool round_may_split_write(const struct round *round, size_t all)
{
	return (round->is_stale && round->n_entries < all) ||
	       round->entries[all - 1].place.sequence < round->view->head.sequence;
}

/*
 * A shared log does not mark the ends of writes, so a node that answers takes a batch whole. The
 * jobs wait for a round that reaches the head.
 */
static int round_follow(struct round *round, struct db_txn *txn)
{
	const size_t all = round->n_entries;
	const int error = writer_follow(round->writer, txn, round->entries, round->is_stale,
					&round->n_entries);

	if (round->n_entries < all)
		round->n = 0;
	if (!error && all && round_may_split_write(round, all)) {
		contact_void(round->writer);
		changes_set_contact(txn, NULL);
	}
	return error;
}

/* Follows the log, runs the jobs, and gathers what the log is to have of them. */
static int round_make(struct round *round, struct db_txn *txn)
{
	struct changes_place from;
	struct audit_receipt head;
	int error = audit_head(txn, &head);

	round->audit.before = head.sequence;
	if (!error)
		error = round_follow(round, txn);
	if (!error && (round->is_locked || round->settles))
		error = doubt_settle(round, txn);
	if (!error)
		error = audit_head(txn, &head);
	round->audit.first = head.sequence + 1;
	if (!error)
		error = changes_head(txn, &from);
	if (error)
		return error;
	round->end = ROUND_FAILED;
	round_run_jobs(round, txn);
	error = txn->error ? txn->error : changes_head(txn, &round->place);
	if (!error)
		error = audit_head(txn, &head);
	round->audit.last = head.sequence;
	if (!error && round->is_locked) {
		sharedlog_clear(round->log);
		log_thread_add_counts(round->writer->sharing);
		error = round_add_changes(round, txn, &from);
		if (!error)
			error = round_add_requests(round, txn);
		for (size_t i = 0; i < round->n_erasures; i++)
			sharedlog_add_erasure(
				round->log, round->erasures[i].owner,
				(struct bytes){round->erasures[i].tag, round->erasures[i].tag_len});
		if (!error)
			error = round_add_audit(round->log, round->view, txn,
						round->audit.last < round->audit.first
							? ROUND_MAX_AUDIT
							: UINT64_MAX);
		if (!error)
			error = round_keep_audit(&round->audit, txn, head.sequence);
	}
	return error ? error
		     : writer_forget(round->writer, txn, round->n + (unsigned)round->n_entries);
}

/* The entries come back as they were, before anything else is added; receipts may name them. */
static int round_restore_audit(const struct round *round, struct db_txn *txn)
{
	const struct audit_span *audit = &round->audit;
	struct doubt_record doubt = {.first = audit->first, .last = audit->last};
	int error = 0;

	for (size_t at = 0; !error && at < audit->len;) {
		size_t len;

		memcpy(&len, audit->packed + at, sizeof(len));
		at += sizeof(len);
		error = audit_restore(txn, (struct bytes){audit->packed + at, len});
		at += len;
	}
	if (audit->last >= audit->first)
		db_put_record(txn, DB_META, doubt_key(), &doubt, sizeof(doubt));
	else
		db_delete(txn, DB_META, doubt_key());
	return error ? error : txn->error;
}

static void round_doubt(struct round *round)
{
	struct db_txn txn;
	int error;

	round->end = ROUND_IN_DOUBT;
	if (!round->audit.len)
		return;
	error = db_begin_write(round->writer->db, &txn);
	if (!error) {
		error = round_restore_audit(round, &txn);
		if (error)
			db_abort(&txn);
		else
			error = db_commit(&txn);
	}
	if (error)
		writer_note_group(round->writer, NULL, 0, error);
}

static int round_commit_log(struct round *round)
{
	int64_t began = clock_monotonic_ns(), now = began;
	int64_t end = began + HOLD_MS * CLOCK_NS_PER_MS;
	int error = sharedlog_begin_commit(round->log, round->place.sequence, end);

	if (error)
		return error;
	do {
		now += HOLD_STEP_MS * CLOCK_NS_PER_MS;
		error = sharedlog_await(round->log, now);
		now = clock_monotonic_ns();
	} while (
		error == BM_EBUSY && now < end &&
		(now < began + HOLD_SHORT_MS * CLOCK_NS_PER_MS || !writer_has_jobs(round->writer)));
	return error;
}

static void round_write(struct writer_task *task)
{
	struct round *round = (struct round *)task;
	struct writer *writer = round->writer;
	struct db_txn txn;

	round->end = ROUND_NOT_MADE;
	writer_beat(writer);
	round->is_late = round->is_locked &&
			 clock_monotonic_ns() - round->locked_ns > LATE_MS * CLOCK_NS_PER_MS;
	round->error = round->is_late ? BM_ELOG : writer_begin(writer, &txn);
	if (round->error)
		return;
	round->error = round_make(round, &txn);
	if (!round->error && round->is_locked) {
		round->error = round_commit_log(round);
		if (round->error) {
			db_abort(&txn);
			round_doubt(round);
			return;
		}
	}
	if (round->error)
		db_abort(&txn);
	else
		round->error = writer_commit(writer, &txn, round->place.sequence);
	if (!round->error)
		round->end = ROUND_DONE;
	writer_note_group(writer, round->group, round->n, round->error);
	if (round->end != ROUND_NOT_MADE)
		writer_tell_group(round->group, round->n, round->error);
}

void round_begin(struct round *round)
{
	round->task = (struct writer_task){.run = round_write};
	writer_begin_task(round->writer, &round->task);
}

void round_end(struct round *round)
{
	writer_end_task(round->writer, &round->task);
	if (round->n_erasures)
		bytes_wipe(round->erasures, round->n_erasures * sizeof(*round->erasures));
	free(round->erasures);
	free(round->audit.packed);
	round->erasures = NULL;
	round->audit.packed = NULL;
}
