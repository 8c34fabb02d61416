#include "heads_store.h"

#include <stdlib.h>
#include <sys/param.h>

#include "blocks.h"

/* The share of its pages that a block of heads fills at least. */
#define HEADS_SHARE 0.7

struct stored_axes {
	uint64_t sum;
	uint64_t encounters;
	uint32_t generation, n;
	float mean[CODE_MAX_HEAD], step[CODE_MAX_HEAD];
};

struct stored_heads {
	uint64_t sum;
	uint64_t axes_sum;
	uint32_t first, n_axes; /* the position of its first row, and the number of axes */
};

static struct record_key axes_key(uint32_t set)
{
	return meta_key("axes-", set);
}

static size_t axes_len(const struct code_axes *axes)
{
	return axes->n * axes->dim * sizeof(float);
}

uint64_t heads_store_axes_sum(const struct heads *heads)
{
	const struct code_axes *axes = &heads->axes;

	return bytes_checksum(axes->axes, axes_len(axes)) +
	       bytes_checksum(axes->mean, sizeof(axes->mean)) +
	       3 * bytes_checksum(axes->step, sizeof(axes->step));
}

bool heads_store_read_axes(struct db_txn *txn, const struct gallery_record *gallery,
			   struct heads *heads)
{
	const struct record_key key = axes_key(gallery->set);
	struct stored_axes stored;
	struct bytes value;

	if (!db_get(txn, DB_META, key_bytes(&key), &value))
		return false;
	db_prefetch(value);
	if (db_record_check(value, sizeof(stored)))
		return false;
	memcpy(&stored, value.data, sizeof(stored));
	if (stored.generation != heads->generation || stored.n >= CODE_MAX_HEAD ||
	    stored.n % 4 != 3 ||
	    value.len != sizeof(stored) + (size_t)stored.n * gallery->dim * sizeof(float))
		return false;
	heads->encounters = stored.encounters;
	heads->axes.dim = gallery->dim;
	heads->axes.n = stored.n;
	memcpy(heads->axes.mean, stored.mean, sizeof(stored.mean));
	memcpy(heads->axes.step, stored.step, sizeof(stored.step));
	memcpy(heads->axes.axes, value.data + sizeof(stored), axes_len(&heads->axes));
	heads->axes_sum = heads_store_axes_sum(heads);
	return true;
}

int heads_store_write_axes(struct db_txn *txn, const struct heads *heads)
{
	const struct record_key key = axes_key(heads->set);
	const size_t len = sizeof(struct stored_axes) + axes_len(&heads->axes);
	struct stored_axes *stored = malloc(len);
	struct bytes old;

	if (!stored)
		return BM_ENOMEM;
	*stored = (struct stored_axes){.encounters = heads->encounters,
				       .generation = heads->generation,
				       .n = (uint32_t)heads->axes.n};
	memcpy(stored->mean, heads->axes.mean, sizeof(stored->mean));
	memcpy(stored->step, heads->axes.step, sizeof(stored->step));
	memcpy(stored + 1, heads->axes.axes, axes_len(&heads->axes));
	db_record_stamp(stored, len);
	if (!db_get(txn, DB_META, key_bytes(&key), &old) || old.len != len ||
	    memcmp(old.data, stored, len) != 0)
		db_put(txn, DB_META, key_bytes(&key), (struct bytes){(const uint8_t *)stored, len});
	bytes_discard(stored, len);
	return txn->error;
}

void heads_store_forget(struct db_txn *txn, uint32_t set)
{
	const struct record_key key = axes_key(set);

	if (db_delete(txn, DB_META, key_bytes(&key)))
		db_want_scrub(txn->db);
}

/* Opens an iterator over the segment's blocks of heads, from the block with position `at` on. */
static void heads_store_from(struct db_txn *txn, const struct gallery_record *gallery,
			     const struct segment *segment, uint32_t at, struct db_each *out)
{
	const struct record_key key =
		plane_key(gallery->set, segment->head.last_row, PLANE_HEADS, at);

	db_each_open(txn, DB_SEGMENTS, key_bytes(&key), key.len - sizeof(at), out);
}

bool heads_store_has(struct db_txn *txn, const struct gallery_record *gallery,
		     const struct segment *segment)
{
	struct db_each each;
	bool found;

	heads_store_from(txn, gallery, segment, 0, &each);
	found = db_each_next_key(&each);
	db_each_close(&each);
	return found;
}

/* A short block is padded to get a page of its own: the scrub spares the leaves of this table. */
static size_t heads_store_len(uint32_t rows, uint32_t n_axes)
{
	return MAX(sizeof(struct stored_heads) + code_head_bytes(rows, n_axes), STORE_PAGE / 2);
}

/*
 * Reads the header of a block, and the position behind its last row. Returns false if it is
 * damaged.
 */
static bool heads_store_parse(const struct db_each *block, struct stored_heads *out, uint32_t *end)
{
	if (db_record_check(block->value, sizeof(*out)))
		return false;
	memcpy(out, block->value.data, sizeof(*out));
	*end = bytes_get_be32(block->key.data + block->key.len - sizeof(*end)) + 1;
	return out->first < *end && out->first % CODE_SIGN_ROWS == 0 &&
	       out->n_axes < CODE_MAX_HEAD && out->n_axes % 4 == 3 &&
	       block->value.len == heads_store_len(*end - out->first, out->n_axes);
}

bool heads_store_read(struct db_txn *txn, const struct heads *heads,
		      const struct gallery_record *gallery, const struct segment *segment,
		      uint8_t *plane)
{
	struct stored_heads stored;
	struct db_each each;
	uint32_t done = 0, end;

	segment_prefetch(txn, gallery, segment, PLANE_HEADS);
	heads_store_from(txn, gallery, segment, 0, &each);
	while (db_each_next(&each) && heads_store_parse(&each, &stored, &end) &&
	       stored.axes_sum == heads->axes_sum && stored.n_axes == heads->axes.n &&
	       stored.first == done && end <= segment->head.rows) {
		memcpy(plane + code_head_bytes(done, stored.n_axes),
		       each.value.data + sizeof(stored),
		       code_head_bytes(end - done, stored.n_axes));
		done = end;
	}
	db_each_close(&each);
	return done == segment->head.rows;
}

static void heads_store_clear(struct db_txn *txn, const struct gallery_record *gallery,
			      const struct segment *segment)
{
	struct db_each each;
	bool found;

	do {
		heads_store_from(txn, gallery, segment, 0, &each);
		found = db_each_next_key(&each);
		if (found)
			db_cursor_delete(&each.cursor);
		db_each_close(&each);
	} while (found);
}

void heads_store_write(struct db_txn *txn, const struct heads *heads,
		       const struct gallery_record *gallery, const struct segment *segment,
		       const uint8_t *plane)
{
	const uint32_t n = (uint32_t)heads->axes.n, all = segment->head.rows;
	const uint32_t rows = CODE_SIGN_ROWS * blocks_units(sizeof(struct stored_heads),
							    code_head_bytes(1, n), HEADS_SHARE);

	heads_store_clear(txn, gallery, segment);
	for (uint32_t first = 0; first < all; first += rows) {
		const uint32_t end = all - first < rows ? all : first + rows;
		const struct stored_heads stored = {
			.axes_sum = heads->axes_sum, .first = first, .n_axes = n};
		const struct record_key key =
			plane_key(gallery->set, segment->head.last_row, PLANE_HEADS, end - 1);
		const size_t len = heads_store_len(end - first, n);
		uint8_t *block = blocks_add(txn, key, len);

		if (!block)
			return;
		memcpy(block, &stored, sizeof(stored));
		memcpy(block + sizeof(stored), plane + code_head_bytes(first, n),
		       code_head_bytes(end - first, n));
		for (uint32_t at = first; at < end; at++) {
			if (!segment_is_live(segment, at))
				code_head_erase(n, at - first, block + sizeof(stored));
		}
		db_record_stamp(block, len);
	}
}

void heads_store_erase(struct db_txn *txn, const struct gallery_record *gallery,
		       const struct segment *segment, uint32_t at)
{
	struct stored_heads stored;
	struct db_each each;
	uint32_t end = 0;
	uint8_t *block;
	size_t len = 0;

	heads_store_from(txn, gallery, segment, at, &each);
	if (db_each_next(&each)) {
		if (!heads_store_parse(&each, &stored, &end))
			db_cursor_delete(&each.cursor);
		else if (stored.first <= at)
			len = each.value.len;
	}
	db_release(txn, each.value);
	db_each_close(&each);
	if (!len)
		return;
	block = segment_rewrite(
		txn, plane_key(gallery->set, segment->head.last_row, PLANE_HEADS, end - 1), len);
	if (!block)
		return;
	code_head_erase(stored.n_axes, at - stored.first, block + sizeof(stored));
	db_record_stamp(block, len);
}
