/*
 * Cuts the oldest entries off the shared log. The caller decides how far the backups allow that.
 *
 * Thread: any that no write waits for.  Errors: BM_ELOG.  Owns: nothing.
 */
#ifndef STORE_SHAREDLOG_CUT_H
#define STORE_SHAREDLOG_CUT_H

#include "sharedlog.h"

struct cut_view {
	uint64_t base;
	int64_t first_ms; /* the time of the entry after the base; 0 for none */
	bool has_place;   /* a store at the place that was asked for can catch up */
	bool can_cut;     /* the schema has the step for that */
};
int cut_look(struct sharedlog *log, uint64_t sequence, const uint8_t hash[CHANGES_HASH_LEN],
	     int64_t deadline_ns, struct cut_view *out) BM_MUST_CHECK;

/* Cuts some of the entries up to `upto` that are older than keep_ms, and that every node has. */
int cut_step(struct sharedlog *log, uint64_t upto, uint64_t keep_ms,
	     int64_t deadline_ns) BM_MUST_CHECK;

/* Backups travel with this dated key, or 0. sharedlog_overdue_ms counts it like the node's own. */
void cut_note_dated_copy(struct sharedlog *log, uint64_t number);

#endif
