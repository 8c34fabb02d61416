#include "blocks.h"

#include <stdlib.h>

#include "match/score/code.h"
#include "narrow.h"

/* The share of its pages that a block fills at least. Rows are most of a store. */
#define ROWS_SHARE  0.85
#define CODES_SHARE 0.75

struct blocks_labels {
	uint64_t sum;
	struct blocks_label list[BLOCKS_MAX_LABELS];
};

uint32_t blocks_units(size_t offset, size_t len, double share)
{
	for (size_t room = STORE_PAGE;; room += STORE_PAGE) {
		const size_t units = (room - STORE_PAGE_HEADER - offset) / len;

		if ((double)(units * len) >= share * (double)room)
			return (uint32_t)units;
	}
}

size_t blocks_row_len(const struct segment_shape *shape, size_t dim)
{
	return sizeof(struct row_facts) + dim * shape->value_bits / 8;
}

struct segment_shape blocks_shape(size_t dim, uint16_t value_bits)
{
	struct segment_shape shape = {
		.value_bits = value_bits,
		.sign_rows = (uint16_t)(CODE_SIGN_ROWS * blocks_units(VECTOR_OFFSET,
								      code_sign_bytes(1, dim),
								      CODES_SHARE)),
		.nibble_rows = (uint16_t)(CODE_NIBBLE_ROWS * blocks_units(VECTOR_OFFSET,
									  code_nibble_bytes(1, dim),
									  CODES_SHARE)),
	};

	if (dim <= NARROW_MAX_DIM)
		shape.sign_rows = 0;
	shape.block_rows = (uint16_t)blocks_units(0, blocks_row_len(&shape, dim), ROWS_SHARE);
	return shape;
}

bool blocks_shape_is_valid(const struct segment_shape *shape)
{
	return (shape->value_bits == NARROW_BITS || shape->value_bits == 32) && shape->block_rows &&
	       shape->sign_rows % CODE_SIGN_ROWS == 0 && shape->nibble_rows &&
	       shape->nibble_rows % CODE_NIBBLE_ROWS == 0;
}

/* The last block is as long as the others, so it has pages of its own, too. */
size_t blocks_codes_len(const struct segment *segment, size_t dim, enum plane plane)
{
	return VECTOR_OFFSET + (plane == PLANE_SIGNS
					? code_sign_bytes(segment->shape.sign_rows, dim)
					: code_nibble_bytes(segment->shape.nibble_rows, dim));
}

size_t blocks_rows_len(const struct segment *segment, size_t dim)
{
	return segment->shape.block_rows * blocks_row_len(&segment->shape, dim);
}

uint8_t *blocks_add(struct db_txn *txn, struct record_key key, size_t len)
{
	uint8_t *block = db_reserve(txn, DB_SEGMENTS, key_bytes(&key), len);

	return block ? memset(block, 0, len) : NULL;
}

static void blocks_write_plane(struct db_txn *txn, const struct gallery_record *gallery,
			       const struct segment *segment, enum plane plane, struct bytes codes)
{
	const size_t len = blocks_codes_len(segment, gallery->dim, plane) - VECTOR_OFFSET;

	for (uint32_t i = 0; i * len < codes.len; i++) {
		const size_t left = codes.len - i * len;
		uint8_t *block =
			blocks_add(txn, plane_key(gallery->set, segment->head.last_row, plane, i),
				   VECTOR_OFFSET + len);

		if (block)
			memcpy(block + VECTOR_OFFSET, codes.data + i * len,
			       left < len ? left : len);
	}
}

static int blocks_write_codes(struct db_txn *txn, const struct gallery_record *gallery,
			      const struct segment *segment, const float *floats)
{
	const size_t signs = code_sign_bytes(segment->head.rows, gallery->dim);
	const size_t nibbles = code_nibble_bytes(segment->head.rows, gallery->dim);
	uint8_t *codes = calloc(1, signs + nibbles);

	if (!codes)
		return BM_ENOMEM;
	code_encode(floats, 0, segment->head.rows, gallery->dim, codes, codes + signs);
	if (segment->shape.sign_rows)
		blocks_write_plane(txn, gallery, segment, PLANE_SIGNS,
				   (struct bytes){codes, signs});
	blocks_write_plane(txn, gallery, segment, PLANE_NIBBLES,
			   (struct bytes){codes + signs, nibbles});
	bytes_discard(codes, signs + nibbles);
	return txn->error;
}

static void blocks_write_rows(struct db_txn *txn, const struct gallery_record *gallery,
			      const struct segment *segment, const struct row_facts *facts,
			      const float *floats)
{
	const struct segment_shape *shape = &segment->shape;
	const size_t dim = gallery->dim;
	uint8_t *row = NULL;

	for (uint32_t at = 0; at < segment->head.rows; at++) {
		if (at % shape->block_rows == 0)
			row = blocks_add(txn,
					 plane_key(gallery->set, segment->head.last_row, PLANE_ROWS,
						   at / shape->block_rows),
					 blocks_rows_len(segment, dim));
		if (!row)
			return;
		memcpy(row, &facts[at], sizeof(*facts));
		if (shape->value_bits == NARROW_BITS)
			narrow_pack(floats + at * dim, dim, row + sizeof(*facts));
		else
			memcpy(row + sizeof(*facts), floats + at * dim, dim * sizeof(float));
		row += blocks_row_len(shape, dim);
	}
}

void blocks_write_labels(struct db_txn *txn, const struct gallery_record *gallery,
			 const struct segment *segment, const void *facts)
{
	const struct record_key key =
		plane_key(gallery->set, segment->head.last_row, PLANE_LABELS, 0);
	struct blocks_labels labels;
	size_t n = 0;

	for (uint32_t at = 0; at < segment->head.rows; at++) {
		struct row_facts row;
		size_t i = 0;

		if (!segment_is_live(segment, at))
			continue;
		memcpy(&row, (const uint8_t *)facts + at * sizeof(row), sizeof(row));
		while (i < n &&
		       (labels.list[i].type != row.type || labels.list[i].site != row.site))
			i++;
		if (i == BLOCKS_MAX_LABELS)
			return;
		if (i == n)
			labels.list[n++] = (struct blocks_label){row.type, row.site};
	}
	db_put_record(txn, DB_SEGMENTS, key_bytes(&key), &labels,
		      sizeof(labels.sum) + n * sizeof(*labels.list));
}

size_t blocks_labels(struct db_txn *txn, const struct gallery_record *gallery,
		     const struct segment *segment, struct blocks_label out[BLOCKS_MAX_LABELS])
{
	const struct record_key key =
		plane_key(gallery->set, segment->head.last_row, PLANE_LABELS, 0);
	struct bytes value;

	if (!db_get(txn, DB_SEGMENTS, key_bytes(&key), &value) ||
	    value.len > sizeof(struct blocks_labels) || db_record_check(value, sizeof(uint64_t)))
		return 0;
	memcpy(out, value.data + sizeof(uint64_t), value.len - sizeof(uint64_t));
	return (value.len - sizeof(uint64_t)) / sizeof(*out);
}

/* The values are written in the order of their keys. That fills the pages of the tree. */
int blocks_write(struct db_txn *txn, const struct gallery_record *gallery, struct segment *segment,
		 const struct row_facts *facts, const float *floats)
{
	const bool is_narrow = narrow_fits(floats, (size_t)segment->head.rows * gallery->dim);
	int error;

	segment->shape = blocks_shape(gallery->dim, is_narrow ? NARROW_BITS : 32);
	segment_write_head(txn, gallery->set, segment);
	error = blocks_write_codes(txn, gallery, segment, floats);
	if (error)
		return error;
	blocks_write_rows(txn, gallery, segment, facts, floats);
	blocks_write_labels(txn, gallery, segment, facts);
	return txn->error;
}

static const uint8_t *blocks_row(struct segment_reader *reader, uint32_t at)
{
	const struct segment *segment = reader->segment;
	const uint32_t rows = segment->shape.block_rows, block = at / rows;
	const size_t dim = reader->gallery->dim;

	if (!reader->part || reader->part_index != block)
		reader->part = segment_value(
			reader->txn,
			plane_key(reader->gallery->set, segment->head.last_row, PLANE_ROWS, block),
			blocks_rows_len(segment, dim));
	reader->part_index = block;
	return reader->part ? reader->part + at % rows * blocks_row_len(&segment->shape, dim)
			    : NULL;
}

/* A reader is never closed, so it does not keep a block that was joined from pieces. */
bool blocks_read(struct segment_reader *reader, uint32_t at, struct row_facts *facts,
		 struct row *values)
{
	const size_t dim = reader->gallery->dim;
	const uint8_t *row = blocks_row(reader, at);
	const struct bytes block = {reader->part, blocks_rows_len(reader->segment, dim)};
	const bool is_copy = db_is_copy(reader->txn, block);

	if (!row)
		return false;
	memcpy(facts, row, sizeof(*facts));
	row += sizeof(*facts);
	if (values && reader->segment->shape.value_bits == NARROW_BITS) {
		narrow_unpack(row, dim, values->copy);
		values->floats = values->copy;
	} else if (values && is_copy) {
		values->floats = memcpy(values->copy, row, dim * sizeof(float));
	} else if (values) {
		row_point_to(values, row, dim);
	}
	if (is_copy) {
		db_release(reader->txn, block);
		reader->part = NULL;
	}
	return true;
}

void blocks_approach(struct segment_reader *reader, uint32_t at)
{
	const size_t dim = reader->gallery->dim, len = blocks_row_len(&reader->segment->shape, dim);
	const uint8_t *row = blocks_row(reader, at);
	const struct bytes block = {reader->part, blocks_rows_len(reader->segment, dim)};

	if (!row)
		return;
	if (db_is_copy(reader->txn, block)) {
		db_release(reader->txn, block);
		reader->part = NULL;
		return;
	}
	for (size_t i = 0; i < len; i += CODE_ALIGN)
		__builtin_prefetch(row + i, 0, 2);
	__builtin_prefetch(row + len - 1, 0, 2);
}

void blocks_erase(struct db_txn *txn, const struct gallery_record *gallery,
		  const struct segment *segment, uint32_t at)
{
	const struct segment_shape *shape = &segment->shape;
	const size_t dim = gallery->dim, len = blocks_row_len(shape, dim);
	const uint64_t last = segment->head.last_row;
	uint8_t *block = segment_rewrite(
		txn, plane_key(gallery->set, last, PLANE_ROWS, at / shape->block_rows),
		blocks_rows_len(segment, dim));

	if (block) {
		block += at % shape->block_rows * len;
		row_erase_facts(block);
		memset(block + sizeof(struct row_facts), 0, len - sizeof(struct row_facts));
	}
	block = segment_rewrite(
		txn, plane_key(gallery->set, last, PLANE_NIBBLES, at / shape->nibble_rows),
		blocks_codes_len(segment, dim, PLANE_NIBBLES));
	if (block)
		code_erase_nibbles(at % shape->nibble_rows, dim, block + VECTOR_OFFSET);
	if (!shape->sign_rows)
		return;
	block = segment_rewrite(txn,
				plane_key(gallery->set, last, PLANE_SIGNS, at / shape->sign_rows),
				blocks_codes_len(segment, dim, PLANE_SIGNS));
	if (block)
		code_erase_signs(at % shape->sign_rows, dim, block + VECTOR_OFFSET);
}
