#include "recut.h"

#include <sys/param.h>

#include "blocks.h"
#include "match/score/code.h"
#include "order.h"
#include "planes.h"

/* A block that is not in memory is read together with the following ones, up to so many bytes. */
#define RECUT_AHEAD ((size_t)128 << 10)

struct recut {
	struct db_txn *txn;
	const struct gallery_record *gallery;
	const struct segment *from;
	struct segment to;
	size_t bytes_left;
};

/* Reads from the disk in few requests. `rest` is what remains of a value. */
static void recut_fetch(struct bytes rest, size_t len)
{
	if (!db_is_resident((struct bytes){rest.data, len}))
		db_prefetch((struct bytes){rest.data, MIN(rest.len, RECUT_AHEAD)});
}

/* An erased row keeps its number alone. */
static int recut_copy_row(struct segment_reader *reader, uint32_t at, uint8_t *to)
{
	const size_t dim = reader->gallery->dim, len = dim * sizeof(float);
	const size_t rest =
		MIN(PLANES_PART_ROWS - at % PLANES_PART_ROWS, reader->segment->head.rows - at);
	const uint8_t *floats = planes_floats(reader, at);
	struct row_facts facts;

	if (!floats || !segment_facts(reader, at, &facts))
		return reader->txn->error;
	memcpy(to, &facts, sizeof(facts));
	if (!segment_is_live(reader->segment, at)) {
		row_erase_facts(to);
		return 0;
	}
	recut_fetch((struct bytes){floats, rest * len}, len);
	memcpy(to + sizeof(facts), floats, len);
	return row_verify(&facts, (const void *)floats, dim);
}

static int recut_copy_rows(const struct recut *recut, uint32_t first, uint32_t n, uint8_t *block)
{
	struct segment_reader reader = segment_reader(recut->txn, recut->gallery, recut->from);
	const size_t len = blocks_row_len(&recut->to.shape, recut->gallery->dim);
	int error = 0;

	for (uint32_t i = 0; !error && i < n; i++)
		error = recut_copy_row(&reader, first + i, block + i * len);
	return error;
}

static int recut_copy_codes(const struct recut *recut, enum plane plane, uint32_t first, uint32_t n,
			    uint8_t *block)
{
	size_t (*const bytes_of)(size_t rows, size_t dim) =
		plane == PLANE_SIGNS ? code_sign_bytes : code_nibble_bytes;
	const size_t dim = recut->gallery->dim, rows = recut->from->head.rows;
	const uint8_t *codes = planes_codes(recut->txn, recut->gallery, recut->from);

	if (!codes)
		return recut->txn->error;
	codes += (plane == PLANE_SIGNS ? 0 : code_sign_bytes(rows, dim)) + bytes_of(first, dim);
	recut_fetch((struct bytes){codes, bytes_of(rows - first, dim)}, bytes_of(n, dim));
	memcpy(block + VECTOR_OFFSET, codes, bytes_of(n, dim));
	return 0;
}

/* Copies the missing blocks of a plane, each of so many rows, while bytes are left. */
static int recut_plane(struct recut *recut, enum plane plane, uint32_t rows)
{
	const struct segment_head *head = &recut->to.head;
	const size_t dim = recut->gallery->dim;
	const size_t len = plane == PLANE_ROWS ? blocks_rows_len(&recut->to, dim)
					       : blocks_codes_len(&recut->to, dim, plane);
	int error = 0;

	for (uint32_t at = 0; !error && rows && recut->bytes_left && at < head->rows; at += rows) {
		const struct record_key key =
			plane_key(recut->gallery->set, head->last_row, plane, at / rows);
		const uint32_t n = MIN(rows, head->rows - at);
		struct bytes copied;
		uint8_t *block;

		if (db_get(recut->txn, DB_SEGMENTS, key_bytes(&key), &copied))
			continue;
		block = blocks_add(recut->txn, key, len);
		if (!block)
			return recut->txn->error;
		error = plane == PLANE_ROWS ? recut_copy_rows(recut, at, n, block)
					    : recut_copy_codes(recut, plane, at, n, block);
		recut->bytes_left -= MIN(recut->bytes_left, len);
	}
	return error;
}

static int recut_finish(const struct recut *recut)
{
	struct db_txn *txn = recut->txn;
	struct segment_reader reader = segment_reader(txn, recut->gallery, recut->from);
	const void *facts = planes_facts(&reader, 0);

	if (!facts || !order_segment_ascends(txn, recut->gallery, recut->from))
		return txn->error ? txn->error : BM_ECORRUPT;
	blocks_write_labels(txn, recut->gallery, &recut->to, facts);
	planes_drop(txn, recut->gallery, recut->from);
	segment_write_head(txn, recut->gallery->set, &recut->to);
	return txn->error;
}

int recut_step(struct db_txn *txn, const struct gallery_record *gallery,
	       const struct segment *segment, size_t max_bytes, bool *is_done)
{
	struct recut recut = {txn, gallery, segment, *segment, max_bytes};
	const struct segment_shape shape = blocks_shape(gallery->dim, PLANES_VALUE_BITS);
	int error;

	recut.to.shape = shape;
	error = recut_plane(&recut, PLANE_SIGNS, shape.sign_rows);
	if (!error)
		error = recut_plane(&recut, PLANE_NIBBLES, shape.nibble_rows);
	if (!error)
		error = recut_plane(&recut, PLANE_ROWS, shape.block_rows);
	*is_done = !error && recut.bytes_left;
	return *is_done ? recut_finish(&recut) : error;
}
