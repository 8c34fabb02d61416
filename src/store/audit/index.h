/*
 * The index of the audit log: by pseudonym, operation, outcome, endpoint and time.
 *
 * An append writes nothing for it. The writer's upkeep indexes each stretch of 1,024 entries once
 * it is complete, and then each 64 stretches as a stretch of the next level. The index of a stretch
 * says which of its parts have a term. It is written once, and deleted when the first of its
 * entries is pruned. A stretch without an index is searched through its parts, so a search is right
 * at any time.
 *
 * Thread: steps only from the writer, inside its transaction; the rest from any.
 * Errors: BM_ENOMEM, and those of db.
 */
#ifndef STORE_AUDIT_INDEX_H
#define STORE_AUDIT_INDEX_H

#include "audit.h"

#define AUDIT_INDEX_STRETCH 1024
#define AUDIT_INDEX_LEVELS  3

/* Builds or deletes a part of the index, in a few milliseconds. *changed is false if nothing is
 * due. */
int audit_index_step(struct db_txn *txn, bool *changed) BM_MUST_CHECK;
/* Deletes up to max records of the index, which must go as a whole. Returns their number. */
uint64_t audit_index_drop(struct db_txn *txn, uint64_t max);
/* Counts the entries that are not indexed yet. */
int audit_index_backlog(struct db_txn *txn, uint64_t *out) BM_MUST_CHECK;

struct audit_index_shape {
	uint32_t
		stretch; /* entries in a stretch of the lowest level, at most AUDIT_INDEX_STRETCH */
	uint32_t parts;  /* stretches in a stretch of the next level, 2 to 64 */
	uint64_t step;   /* postings that one step merges */
};
/* Gives a store that has no index yet one of another shape. The store keeps the shape. */
int audit_index_begin(struct db_txn *txn, const struct audit_index_shape *shape) BM_MUST_CHECK;

/* A check of the index against the entries. Begin with all zeros. */
struct audit_index_check {
	uint64_t next;        /* the stretch of the lowest level that is checked next */
	uint64_t first, last; /* after BM_EAUDIT: the entries whose index is wrong */
	/* For each level: the sums that a stretch must have, computed from its checked parts. */
	struct audit_index_sum {
		uint64_t stretch, parts, sum;
		int64_t min_ms, max_ms;
	} expected[AUDIT_INDEX_LEVELS];
};
/*
 * Checks the stretches that end at or before entry `last` and were not checked yet. Call it while
 * walking along the log, so that it reads entries that are in memory. Each call may have another
 * transaction, and the log may grow or be pruned in between. The index is read once, in order.
 * Returns BM_EAUDIT if the index of a stretch is wrong; a further call continues after that
 * stretch.
 */
int audit_index_check(struct db_txn *txn, struct audit_index_check *check,
		      uint64_t last) BM_MUST_CHECK;

#endif
