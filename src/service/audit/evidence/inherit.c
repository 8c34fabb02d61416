/*
 * The audit log in another node's backup becomes the copy of that node's log. So a new node can
 * answer for it at once, and keeps the entries that have not reached PostgreSQL.
 */
#include <sys/param.h>

#include "base/disk.h"
#include "copy.h"
#include "service/joining.h"

/* One step of a copy's upkeep indexes this many entries. */
#define INHERIT_AT_ONCE 2048

/* Finds the entries that the copy lacks. An interrupted restore has left some there. */
static int inherit_find_range(struct db_txn *from, struct db *copy, uint64_t *next, uint64_t *last)
{
	struct audit_receipt head = {0};
	struct db_txn txn;
	int error = audit_range(from, next, last) ?: db_begin_read(copy, &txn);

	if (error)
		return error;
	error = audit_head(&txn, &head);
	db_abort(&txn);
	if (error || !head.sequence)
		return error;
	error = audit_continues(from, &head);
	*next = (error ? *last : head.sequence) + 1;
	return error == BM_EAUDITOTHER || error == BM_EAUDITPRUNED ? 0 : error;
}

static int inherit_entries(struct db_txn *from, struct db *copy, uint64_t first, uint64_t last)
{
	struct bytes packed;
	struct db_txn txn;
	int error = disk_check_room_in(db_path(copy), 0) ? BM_EFULL : db_begin_write(copy, &txn);

	if (error)
		return error;
	for (uint64_t i = first; !error && i <= last; i++)
		error = audit_get(from, i, &packed) ? audit_copy_row(&txn, i, packed) : from->error;
	error = error ?: db_commit(&txn);
	db_abort(&txn);
	db_forget(from);
	return error;
}

/* The upkeep also enlarges the copy's map. */
static int inherit_keep_up(struct db *copy)
{
	const struct sharedlog_node unlisted = {0};
	struct copy_step step = {.db = copy, .chain = &unlisted, .more = true};
	int error = 0;

	while (!error && step.more) {
		step.more = false;
		error = copy_keep_up(&step);
	}
	return error;
}

int service_inherit_audit(struct db *restored, const char *folder, const char *node)
{
	uint64_t next = 0, last = 0;
	struct db *copy = NULL;
	struct db_txn from;
	int error = db_begin_read(restored, &from);

	if (error)
		return error;
	error = copy_open(folder, node, &copy) ?: inherit_keep_up(copy);
	if (!error)
		error = inherit_find_range(&from, copy, &next, &last);
	for (; !error && next <= last; next += INHERIT_AT_ONCE)
		error = inherit_entries(&from, copy, next, MIN(last, next + INHERIT_AT_ONCE - 1))
				?: inherit_keep_up(copy);
	copy_close(copy);
	db_abort(&from);
	return error;
}
