/*
 * Codes of the rows that are in no segment yet, for the many searches of a bulk.
 *
 * Thread: any.
 */
#ifndef STORE_GALLERY_TAIL_CODES_H
#define STORE_GALLERY_TAIL_CODES_H

#include "heads.h"

/* Rows of the tail as if they were a segment. */
struct tail_segment {
	struct code_segment codes;
	const struct bytes *values; /* of the live ones, in the map */
	const uint64_t *rows;       /* their numbers */
	uint64_t next_row;          /* rows from here on are not among them */
};

/*
 * The tail from a row on, for one thread at a time: others wait until tail_codes_unlock. Also
 * where this fails.
 */
int tail_codes_lock(struct heads *heads, struct db_txn *txn, const struct gallery_record *gallery,
		    uint64_t from, struct tail_segment *out) BM_MUST_CHECK;
void tail_codes_unlock(struct heads *heads);
/* Wipes them, at once or if nobody has used them for a minute. */
void tail_codes_forget(struct heads *heads, bool at_once);

#endif
