/*
 * Sealed segments of rows, as they are read.
 */
#ifndef STORE_GALLERY_SEGMENT_H
#define STORE_GALLERY_SEGMENT_H

#include "match/score/code.h"
#include "record.h"

/* A segment: what is small copied, the rest borrowed from the map. */
struct segment {
	struct segment_head head;
	uint64_t live[SEGMENT_ROWS / 64];
	const struct row_facts *facts;
};

/*
 * The first segment whose last row is at or above row. False at the end, or with
 * the transaction's error set.
 */
bool segment_at_or_after(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row,
			 struct segment *out);
/* Writes a segment's head and live bits with a fresh checksum. */
void segment_write_head(struct db_txn *txn, uint32_t gallery, const struct segment *segment);
/* Removes a segment, or every segment of a gallery that has no subjects. */
void segment_drop(struct db_txn *txn, struct gallery_record *gallery,
		  const struct segment *segment);
void segments_drop(struct db_txn *txn, struct gallery_record *gallery);
/*
 * The code planes of a segment; false with the transaction's error set, or where
 * this transaction has rewritten them: until its commit they are not in the map
 * and may be off the boundary that scans need.
 */
bool segment_codes(struct db_txn *txn, const struct gallery_record *gallery,
		   const struct segment *segment, struct code_segment *out);
/* The length of a segment's codes as they are stored. */
size_t segment_codes_len(uint32_t rows, size_t dim);
/* The floats of one part of a segment; NULL with the transaction's error set. */
const float *segment_part(struct db_txn *txn, const struct gallery_record *gallery,
			  const struct segment *segment, uint32_t part);

#endif
