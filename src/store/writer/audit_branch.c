/*
 * A daemon may end between the two commits of a round, start without the shared log, and decide.
 * The log's copy of its audit log then ends in a branch: the round's entries, whose numbers the
 * store has used again. The store's chain stays, because gates hold its receipts. The branch's
 * entries are appended to it under new numbers.
 *
 * A node cannot replace rows of the copy. So its next row is a bundle of the store's entries, from
 * the branch's first number up to the row's own (audit.h).
 */
#include <stdlib.h>

#include "log_thread.h"
#include "round.h"
#include "store/audit/audit.h"

struct audit_branch {
	struct writer_task task;
	struct log_thread *sharing;
	int64_t deadline_ns;
	struct db_txn txn;
	uint64_t first, last; /* first is 0 until a difference is found */
	uint64_t read;        /* the last row that was read */
	int error;
};

static bool branch_same(struct bytes one, struct bytes other)
{
	return one.len && one.len == other.len && !memcmp(one.data, other.data, one.len);
}

/* The first two entries that differ must follow the same entry. */
static int branch_compare(void *ctx, uint64_t sequence, struct bytes row)
{
	struct audit_branch *branch = ctx;
	struct audit_facts ours, theirs;
	struct bytes own;

	branch->read = sequence;
	if (audit_is_bundle(row)) {
		branch->first = 0;
		return 0;
	}
	if (branch->first || !audit_get(&branch->txn, sequence, &own) || branch_same(own, row))
		return branch->txn.error;
	branch->first = sequence;
	if (audit_read_facts(own, &ours) || audit_read_facts(row, &theirs))
		return BM_EAUDIT;
	return branch_same(ours.previous, theirs.previous) ? 0 : BM_EAUDIT;
}

static int branch_adopt(void *ctx, uint64_t sequence, struct bytes row)
{
	struct audit_branch *branch = ctx;

	branch->read = sequence;
	return audit_append_again(&branch->txn, row);
}

static int branch_read(struct audit_branch *branch, uint64_t after,
		       int (*take)(void *ctx, uint64_t sequence, struct bytes row))
{
	size_t n = 1;
	int error = 0;

	for (branch->read = after; !error && n && branch->read < branch->last;) {
		writer_beat(branch->sharing->writer);
		error = sharedlog_read_audit(branch->sharing->log, branch->read,
					     branch->deadline_ns, take, branch, &n);
	}
	return error;
}

/* Returns the bundle's length, or 0 if an entry is missing. `out` may be NULL. */
static size_t branch_pack(struct audit_branch *branch, uint8_t *out, struct bytes *entry)
{
	size_t len = AUDIT_BUNDLE_HEAD;

	for (uint64_t i = branch->first; i <= branch->last + 1; i++) {
		if (!audit_get(&branch->txn, i, entry))
			return 0;
		if (out) {
			bytes_put_be32(out + len, (uint32_t)entry->len);
			memcpy(out + len + sizeof(uint32_t), entry->data, entry->len);
		}
		len += sizeof(uint32_t) + entry->len;
	}
	return len;
}

static int branch_add_bundle(struct audit_branch *branch)
{
	struct bytes last = {0};
	const size_t len = branch_pack(branch, NULL, &last);
	uint8_t hash[AUDIT_HASH_LEN], *bundle = len ? calloc(1, len) : NULL;
	int error;

	if (!bundle)
		return len ? BM_ENOMEM : BM_EAUDIT;
	bytes_put_be64(bundle + 1, branch->first);
	error = branch_pack(branch, bundle, &last) ? audit_hash(last, hash) : BM_EAUDIT;
	if (!error)
		sharedlog_add_audit(branch->sharing->log, branch->last + 1,
				    (struct bytes){bundle, len}, hash);
	free(bundle);
	return error;
}

static int branch_graft(struct audit_branch *branch)
{
	int error =
		branch_read(branch, atomic_load(&branch->sharing->audit_sequence), branch_compare);

	if (!error && (!branch->first || branch->last - branch->first >= ROUND_MAX_AUDIT))
		error = BM_EAUDIT;
	if (!error)
		error = branch_read(branch, branch->first - 1, branch_adopt);
	return error ?: branch_add_bundle(branch);
}

static void branch_write(struct writer_task *task)
{
	struct audit_branch *branch = (struct audit_branch *)task;
	struct writer *writer = branch->sharing->writer;

	branch->error = writer_begin(writer, &branch->txn);
	if (branch->error)
		return;
	branch->error = branch_graft(branch);
	if (branch->error)
		db_abort(&branch->txn);
	else
		branch->error = writer_commit(writer, &branch->txn, writer_position(writer));
}

int audit_branch_mend(struct log_thread *sharing, uint64_t shared_end, int64_t deadline_ns)
{
	struct audit_branch branch = {.task.run = branch_write,
				      .sharing = sharing,
				      .deadline_ns = deadline_ns,
				      .last = shared_end};

	sharedlog_clear(sharing->log);
	writer_send(sharing->writer, &branch.task);
	if (branch.error)
		return branch.error;
	return sharedlog_commit(sharing->log, writer_position(sharing->writer), deadline_ns)
		       ? BM_ELOG
		       : 0;
}
