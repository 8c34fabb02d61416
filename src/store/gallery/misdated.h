/*
 * Counts the encounters that a wrong clock has dated too late. Nothing here changes them, because
 * the present clock may be the wrong one (docs/decisions.md#wrong-clocks).
 *
 * Thread: any.  Errors: those of db.  Owns: nothing.
 */
#ifndef STORE_GALLERY_MISDATED_H
#define STORE_GALLERY_MISDATED_H

#include "patrol.h"

struct gallery_misdated {
	_Atomic uint64_t count; /* of the last whole round; only the job uses the other fields */
	uint64_t found;
	struct patrol_key next;
	int64_t limit_ms, due_ns;
};

/* A capture after this time was dated by a wrong clock. */
int64_t gallery_misdated_after_ms(void);
uint64_t gallery_count_misdated(const struct gallery_store *store);
/* Counts daily, after the time has gone back, and while it finds any. Its context is the store. */
extern const struct job gallery_misdated_job;

#endif
