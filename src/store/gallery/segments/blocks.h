/*
 * The layout of segments since version 12. Each plane is cut into blocks of one page, or of a few
 * if templates are long, so the deletion of a row rewrites three small values: its block of rows,
 * of nibbles and of sign bits. Short templates have no sign bits, since these would exclude few
 * rows. Errors stick to the transaction.
 */
#ifndef STORE_GALLERY_BLOCKS_H
#define STORE_GALLERY_BLOCKS_H

#include "segment.h"

/* The type and site of a row, as in struct row_facts. */
struct blocks_label {
	uint64_t type, site;
};

/* Returns the units of len bytes in a block: few, but enough to fill `share` of its pages. */
uint32_t blocks_units(size_t offset, size_t len, double share);
struct segment_shape blocks_shape(size_t dim, uint16_t value_bits);
bool blocks_shape_is_valid(const struct segment_shape *shape);
/* Returns the length of a block of PLANE_SIGNS or PLANE_NIBBLES. */
size_t blocks_codes_len(const struct segment *segment, size_t dim, enum plane plane);
/* They return the length of one row, and of a block of PLANE_ROWS. */
size_t blocks_row_len(const struct segment_shape *shape, size_t dim);
size_t blocks_rows_len(const struct segment *segment, size_t dim);
/* Returns a new block of zeros, or NULL. */
uint8_t *blocks_add(struct db_txn *txn, struct record_key key, size_t len);

/* Writes a new segment: its head, whose shape is set here, and the blocks of these rows. */
int blocks_write(struct db_txn *txn, const struct gallery_record *gallery, struct segment *segment,
		 const struct row_facts *facts, const float *floats) BM_MUST_CHECK;
/* Reads a row's facts and, unless `values` is NULL, its floats. */
bool blocks_read(struct segment_reader *reader, uint32_t at, struct row_facts *facts,
		 struct row *values);
void blocks_approach(struct segment_reader *reader, uint32_t at);
void blocks_erase(struct db_txn *txn, const struct gallery_record *gallery,
		  const struct segment *segment, uint32_t at);

#define BLOCKS_MAX_LABELS 120
/*
 * Lists the labels of the live rows, whose struct row_facts may be misaligned. A segment with too
 * many gets no list.
 */
void blocks_write_labels(struct db_txn *txn, const struct gallery_record *gallery,
			 const struct segment *segment, const void *facts);
/* Returns the number of different labels that the segment began with; 0 if that is not known. */
size_t blocks_labels(struct db_txn *txn, const struct gallery_record *gallery,
		     const struct segment *segment, struct blocks_label out[BLOCKS_MAX_LABELS]);

#endif
