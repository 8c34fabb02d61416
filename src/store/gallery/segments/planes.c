#include "planes.h"

#include "blocks.h"
#include "match/score/code.h"

static size_t planes_facts_len(const struct segment *segment)
{
	return planes_len(segment->head.rows * sizeof(struct row_facts));
}

static size_t planes_part_len(const struct segment *segment, size_t dim, uint32_t part)
{
	const uint32_t left = segment->head.rows - part * PLANES_PART_ROWS;

	return planes_len(VECTOR_OFFSET + (left < PLANES_PART_ROWS ? left : PLANES_PART_ROWS) *
						  dim * sizeof(float));
}

static size_t planes_codes_len(const struct segment *segment, size_t dim)
{
	return planes_len(VECTOR_OFFSET + code_sign_bytes(segment->head.rows, dim) +
			  code_nibble_bytes(segment->head.rows, dim));
}

const uint8_t *planes_facts(struct segment_reader *reader, uint32_t at)
{
	const struct segment *segment = reader->segment;

	if (!reader->facts)
		reader->facts = segment_value(
			reader->txn,
			plane_key(reader->gallery->set, segment->head.last_row, PLANE_FACTS, 0),
			planes_facts_len(segment));
	return reader->facts ? reader->facts + at * sizeof(struct row_facts) : NULL;
}

const uint8_t *planes_floats(struct segment_reader *reader, uint32_t at)
{
	const struct segment *segment = reader->segment;
	const uint32_t part = at / PLANES_PART_ROWS;
	const size_t dim = reader->gallery->dim;

	if (!reader->part || reader->part_index != part)
		reader->part = segment_value(
			reader->txn,
			plane_key(reader->gallery->set, segment->head.last_row, PLANE_F32, part),
			planes_part_len(segment, dim, part));
	reader->part_index = part;
	if (!reader->part)
		return NULL;
	return reader->part + VECTOR_OFFSET + at % PLANES_PART_ROWS * dim * sizeof(float);
}

const uint8_t *planes_codes(struct db_txn *txn, const struct gallery_record *gallery,
			    const struct segment *segment)
{
	const uint8_t *value =
		segment_value(txn, plane_key(gallery->set, segment->head.last_row, PLANE_CODES, 0),
			      planes_codes_len(segment, gallery->dim));

	return value ? value + VECTOR_OFFSET : NULL;
}

static void planes_delete(struct db_txn *txn, struct record_key key)
{
	db_delete(txn, DB_SEGMENTS, key_bytes(&key));
}

void planes_drop(struct db_txn *txn, const struct gallery_record *gallery,
		 const struct segment *segment)
{
	const uint64_t last = segment->head.last_row;

	planes_delete(txn, plane_key(gallery->set, last, PLANE_FACTS, 0));
	planes_delete(txn, plane_key(gallery->set, last, PLANE_CODES, 0));
	for (uint32_t part = 0; part * PLANES_PART_ROWS < segment->head.rows; part++)
		planes_delete(txn, plane_key(gallery->set, last, PLANE_F32, part));
}

static void planes_drop_copies(struct db_txn *txn, const struct gallery_record *gallery,
			       uint64_t last, uint32_t at)
{
	const struct segment_shape shape = blocks_shape(gallery->dim, PLANES_VALUE_BITS);

	planes_delete(txn, plane_key(gallery->set, last, PLANE_ROWS, at / shape.block_rows));
	planes_delete(txn, plane_key(gallery->set, last, PLANE_NIBBLES, at / shape.nibble_rows));
	if (shape.sign_rows)
		planes_delete(txn,
			      plane_key(gallery->set, last, PLANE_SIGNS, at / shape.sign_rows));
}

void planes_erase(struct db_txn *txn, const struct gallery_record *gallery,
		  const struct segment *segment, uint32_t at)
{
	const size_t dim = gallery->dim, vector = dim * sizeof(float);
	const uint32_t part = at / PLANES_PART_ROWS;
	const uint64_t last = segment->head.last_row;
	uint8_t *value = segment_rewrite(txn, plane_key(gallery->set, last, PLANE_F32, part),
					 planes_part_len(segment, dim, part));

	if (value)
		memset(value + VECTOR_OFFSET + at % PLANES_PART_ROWS * vector, 0, vector);
	value = segment_rewrite(txn, plane_key(gallery->set, last, PLANE_CODES, 0),
				planes_codes_len(segment, dim));
	if (value)
		code_erase(at, dim, value + VECTOR_OFFSET,
			   value + VECTOR_OFFSET + code_sign_bytes(segment->head.rows, dim));
	value = segment_rewrite(txn, plane_key(gallery->set, last, PLANE_FACTS, 0),
				planes_facts_len(segment));
	if (value)
		row_erase_facts(value + at * sizeof(struct row_facts));
	planes_drop_copies(txn, gallery, last, at);
}
