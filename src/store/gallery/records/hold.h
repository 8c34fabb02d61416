/*
 * Legal holds on subjects.
 */
#ifndef STORE_GALLERY_HOLD_H
#define STORE_GALLERY_HOLD_H

#include "handle.h"

/* The legal holds on a subject. */
struct holds {
	uint32_t n;
	struct stored_hold holds[GALLERY_MAX_HOLDS];
};
/* Reads a subject's; none where there are none. */
int holds_read(struct db_txn *txn, uint32_t gallery, const uint8_t *pseudonym,
	       struct holds *out) BM_MUST_CHECK;
/* What a hold of a subject is for; to be wiped. */
int hold_matter(const struct gallery_store *store, uint32_t gallery, const uint8_t *pseudonym,
		const struct stored_hold *hold, char out[GALLERY_MATTER_MAX + 1]) BM_MUST_CHECK;
/* Places the hold of a change or releases it, and writes what stands then. */
int hold_place(const struct gallery_store *store, struct db_txn *txn, uint32_t gallery,
	       const uint8_t *pseudonym, struct holds *holds,
	       const struct gallery_change *change) BM_MUST_CHECK;
int hold_release(const struct gallery_store *store, struct db_txn *txn, uint32_t gallery,
		 const uint8_t *pseudonym, struct holds *holds,
		 const struct gallery_change *change) BM_MUST_CHECK;

#define HOLD_UNKNOWN_MATTER "damaged-record"
/* Reads and corrects holds. If that fails, one hold for that matter replaces them. */
int holds_recover(const struct gallery_store *store, struct db_txn *txn, uint32_t gallery,
		  const uint8_t *pseudonym, int64_t now_ms, struct holds *out) BM_MUST_CHECK;

#endif
