/*
 * Segments: runs of rows that have left the tail. A segment has a head, and its rows and codes in
 * small blocks (blocks.h) or, if a version before 12 made it, in whole planes (planes.h). The
 * functions here serve both layouts. Errors stick to the transaction.
 */
#ifndef STORE_GALLERY_SEGMENT_H
#define STORE_GALLERY_SEGMENT_H

#include "row.h"
#include "store/gallery/records/record.h"

/* A copy of a segment's head. */
struct segment {
	struct segment_head head;
	uint64_t live[SEGMENT_ROWS / 64];
	struct segment_shape shape; /* all zero for planes */
};

static inline bool segment_has_blocks(const struct segment *segment)
{
	return segment->shape.block_rows != 0;
}

static inline bool segment_is_live(const struct segment *segment, uint32_t at)
{
	return segment->live[at / 64] >> (at % 64) & 1;
}

/* Finds the first segment whose last row is at or above row. Returns false at the end. */
bool segment_at_or_after(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row,
			 struct segment *out);
/*
 * If the segment at or after *row has failed with BM_ECORRUPT, clears that error and advances *row
 * past the segment. Returns whether a walk can continue from there.
 */
bool segment_skip_unreadable(struct db_txn *txn, const struct gallery_record *gallery,
			     uint64_t *row);
/* Returns whether one of its rows, or its codes (inspect.h), were noted as damaged. */
bool segment_is_suspect(const struct db_txn *txn, uint32_t set, const struct segment *segment);
/* Overwrites a row with its correction, which must not point into the map. The codes stay. */
void segment_put(struct db_txn *txn, const struct gallery_record *gallery,
		 const struct segment *segment, uint32_t at, const struct row *row);
/* Writes a segment's head and live bits with a fresh checksum. */
void segment_write_head(struct db_txn *txn, uint32_t gallery, const struct segment *segment);
void segment_drop(struct db_txn *txn, struct gallery_record *gallery,
		  const struct segment *segment);
/* Deletes the row at a position. Only its number stays, so that other rows are still found. */
void segment_erase(struct db_txn *txn, const struct gallery_record *gallery,
		   struct segment *segment, uint32_t at);

/* Reads the rows of a segment by position. It is valid until the transaction's next write. */
struct segment_reader {
	struct db_txn *txn;
	const struct gallery_record *gallery;
	const struct segment *segment;
	const uint8_t *facts; /* the plane of facts, once it was read */
	const uint8_t *part;  /* the block or the floats that were read last; NULL at first */
	uint32_t part_index;
};

static inline struct segment_reader segment_reader(struct db_txn *txn,
						   const struct gallery_record *gallery,
						   const struct segment *segment)
{
	return (struct segment_reader){.txn = txn, .gallery = gallery, .segment = segment};
}

/* Neither verifies the checksums. A deleted row is zero, except for its number. */
bool segment_facts(struct segment_reader *reader, uint32_t at, struct row_facts *out);
bool segment_row(struct segment_reader *reader, uint32_t at, struct row *out);
/* Moves the reader to a row, and prefetches that row into the cache. */
void segment_approach(struct segment_reader *reader, uint32_t at);
/* Returns a row's number. If its facts are beyond correction, that is the lowest it can have. */
uint64_t segment_number(struct segment_reader *reader, uint32_t at);
/* Returns the position of the first row at or above a number; the segment's rows if it has none. */
uint32_t segment_position(struct segment_reader *reader, uint64_t row);

/* Returns a value of a segment that has this length; NULL with the transaction's error set. */
const uint8_t *segment_value(struct db_txn *txn, struct record_key key, size_t len);
/* Replaces a segment's value with a copy, and returns the copy for writing. */
uint8_t *segment_rewrite(struct db_txn *txn, struct record_key key, size_t len);

/* Asks the kernel to read a plane from disk. Returns whether any of it was not in memory. */
bool segment_prefetch(struct db_txn *txn, const struct gallery_record *gallery,
		      const struct segment *segment, enum plane plane);
/* Prefetches all templates and facts, before they are read in order. */
void segment_prefetch_rows(struct db_txn *txn, const struct gallery_record *gallery,
			   const struct segment *segment);

/* Upkeep makes a sparse segment anew. DB_META has the key while there may be one. */
static inline bool segment_is_sparse(const struct segment *segment)
{
	return segment->head.live * 2 < segment->head.rows;
}

static inline struct bytes segment_sparse_key(void)
{
	return bytes_of_text("sparse");
}

#endif
