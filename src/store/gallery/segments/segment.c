#include "segment.h"

#include "blocks.h"
#include "heads_store.h"
#include "narrow.h"
#include "planes.h"
#include "store/db/damage.h"
#include "store/gallery/records/catalog.h"

static bool segment_parse(struct bytes value, struct segment *out)
{
	size_t live_len;

	if (db_record_check(value, sizeof(out->head)))
		return false;
	memcpy(&out->head, value.data, sizeof(out->head));
	value = (struct bytes){value.data + sizeof(out->head), value.len - sizeof(out->head)};
	live_len = live_words(out->head.rows) * sizeof(uint64_t);
	if (out->head.rows > SEGMENT_ROWS ||
	    (value.len != live_len && value.len != live_len + sizeof(out->shape)))
		return false;
	memcpy(out->live, value.data, live_len);
	out->shape = (struct segment_shape){0};
	memcpy(&out->shape, value.data + live_len, value.len - live_len);
	return value.len == live_len || blocks_shape_is_valid(&out->shape);
}

/* Appends the rows of a block to a head. Returns whether the segment's last row is among them. */
static bool segment_count_block(struct bytes block, size_t dim, struct segment *out)
{
	const size_t len = blocks_row_len(&out->shape, dim);
	struct segment_head *head = &out->head;
	struct row_facts facts;

	for (size_t at = 0; at + len <= block.len && head->rows < SEGMENT_ROWS; at += len) {
		memcpy(&facts, block.data + at, sizeof(facts));
		if (facts.sum || facts.template_sum) {
			out->live[head->rows / 64] |= UINT64_C(1) << (head->rows % 64);
			head->live++;
		}
		if (!head->rows++)
			head->first_row = facts.row;
		if (facts.row == head->last_row)
			return head->first_row <= head->last_row &&
			       head->last_row - head->first_row >= head->rows - 1;
	}
	return false;
}

/* The blocks show all that a head says: a deleted row is zero, except for its number. */
static bool segment_derive_head(struct db_txn *txn, const struct gallery_record *gallery,
				uint64_t last_row, uint16_t value_bits, struct segment *out)
{
	*out = (struct segment){.head = {.last_row = last_row, .first_expiry_ms = INT64_MIN},
				.shape = blocks_shape(gallery->dim, value_bits)};
	for (uint32_t part = 0;; part++) {
		const struct record_key key = plane_key(gallery->set, last_row, PLANE_ROWS, part);
		struct bytes block;

		if (!db_get(txn, DB_SEGMENTS, key_bytes(&key), &block) ||
		    block.len != blocks_rows_len(out, gallery->dim))
			return false;
		if (segment_count_block(block, gallery->dim, out))
			return true;
	}
}

/* Thousands of people depend on a head, so each reader corrects or derives a damaged one. */
static bool segment_recover(struct db_txn *txn, const struct gallery_record *gallery,
			    struct bytes key, struct bytes value, struct segment *out)
{
	uint8_t copy[sizeof(*out)];
	struct record_key head;

	(void)catalog_damaged(txn, "segment", DB_SEGMENTS, key);
	if (!key_in_gallery(key, gallery->set) || value.len > sizeof(copy))
		return false;
	head = plane_key(gallery->set, key_row(key), PLANE_HEAD, 0);
	if (key.len != head.len || memcmp(key.data, head.data, key.len) != 0)
		return false;
	if (damage_correct(memcpy(copy, value.data, value.len), value.len, value.len))
		return segment_parse((struct bytes){copy, value.len}, out);
	return (segment_derive_head(txn, gallery, key_row(key), NARROW_BITS, out) ||
		segment_derive_head(txn, gallery, key_row(key), 32, out)) &&
	       value.len == sizeof(out->head) + live_words(out->head.rows) * sizeof(uint64_t) +
				    sizeof(out->shape);
}

bool segment_at_or_after(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row,
			 struct segment *out)
{
	struct record_key key = plane_key(gallery->set, row, PLANE_HEAD, 0);
	struct db_each each;
	bool found;

	db_each_open(txn, DB_SEGMENTS, key_bytes(&key), sizeof(gallery->set), &each);
	found = db_each_next(&each);
	db_each_close(&each);
	if (found && !segment_parse(each.value, out) &&
	    !segment_recover(txn, gallery, each.key, each.value, out))
		txn->error = BM_ECORRUPT;
	return found && !txn->error;
}

bool segment_skip_unreadable(struct db_txn *txn, const struct gallery_record *gallery,
			     uint64_t *row)
{
	const struct record_key key = plane_key(gallery->set, *row, PLANE_HEAD, 0);
	struct db_each each;
	bool found;

	if (txn->error != BM_ECORRUPT)
		return false;
	txn->error = 0;
	db_each_open(txn, DB_SEGMENTS, key_bytes(&key), sizeof(gallery->set), &each);
	found = db_each_next(&each) && key_in_gallery(each.key, gallery->set) &&
		key_row(each.key) + 1 > *row;
	if (found)
		*row = key_row(each.key) + 1;
	db_each_close(&each);
	return found;
}

bool segment_is_suspect(const struct db_txn *txn, uint32_t set, const struct segment *segment)
{
	const struct record_key first = row_key(set, segment->head.first_row);
	const struct record_key last = row_key(set, segment->head.last_row);

	return damage_is_noted(txn->db, DB_TAIL, key_bytes(&first), key_bytes(&last)) ||
	       damage_is_noted(txn->db, DB_SEGMENTS, key_bytes(&last), key_bytes(&last));
}

bool segment_facts(struct segment_reader *reader, uint32_t at, struct row_facts *out)
{
	const uint8_t *facts;

	if (segment_has_blocks(reader->segment))
		return blocks_read(reader, at, out, NULL);
	facts = planes_facts(reader, at);
	if (facts)
		memcpy(out, facts, sizeof(*out));
	return facts;
}

bool segment_row(struct segment_reader *reader, uint32_t at, struct row *out)
{
	const uint8_t *floats;

	if (segment_has_blocks(reader->segment))
		return blocks_read(reader, at, &out->facts, out);
	floats = segment_facts(reader, at, &out->facts) ? planes_floats(reader, at) : NULL;
	if (floats)
		row_point_to(out, floats, reader->gallery->dim);
	return floats;
}

void segment_approach(struct segment_reader *reader, uint32_t at)
{
	if (segment_has_blocks(reader->segment))
		blocks_approach(reader, at);
}

/* Reads a row's number, and returns whether it can be trusted. */
static bool segment_sure_number(struct segment_reader *reader, uint32_t at, uint64_t *out)
{
	struct row_facts facts = {0};
	const bool is_sure = !segment_facts(reader, at, &facts) ||
			     !segment_is_live(reader->segment, at) ||
			     damage_correct(&facts, sizeof(facts), sizeof(facts));

	*out = facts.row;
	return is_sure;
}

uint64_t segment_number(struct segment_reader *reader, uint32_t at)
{
	const struct segment_head *head = &reader->segment->head;
	uint64_t number;

	for (uint32_t back = 0; back <= at; back++) {
		if (segment_sure_number(reader, at - back, &number))
			return number + back;
		if (at + 1 == head->rows)
			return head->last_row;
	}
	return head->first_row + at;
}

static uint32_t segment_clamp(uint64_t n, uint32_t max)
{
	return n < max ? (uint32_t)n : max;
}

uint32_t segment_position(struct segment_reader *reader, uint64_t row)
{
	const struct segment_head *head = &reader->segment->head;
	uint32_t low = 0, high = head->rows;

	/* Row numbers in blocks always ascend. If they have no gaps, no block has to be read. */
	if (segment_has_blocks(reader->segment)) {
		high = row <= head->first_row ? 0 : segment_clamp(row - head->first_row, high);
		low = head->rows - (row > head->last_row
					    ? 0
					    : segment_clamp(head->last_row - row + 1, head->rows));
	}
	while (low < high && !reader->txn->error) {
		if (segment_number(reader, low + (high - low) / 2) < row)
			low += (high - low) / 2 + 1;
		else
			high = low + (high - low) / 2;
	}
	return low;
}

static void segment_patch(struct db_txn *txn, struct record_key key, size_t at, const void *data,
			  size_t len)
{
	struct bytes old = {0};
	const bool fits = db_get(txn, DB_SEGMENTS, key_bytes(&key), &old) && at + len <= old.len;
	uint8_t *value = segment_rewrite(txn, key, fits ? old.len : at + len);

	if (value)
		memcpy(value + at, data, len);
}

static void segment_put_in_block(struct db_txn *txn, const struct gallery_record *gallery,
				 const struct segment *segment, uint32_t at, const struct row *row)
{
	const struct segment_shape *shape = &segment->shape;
	const size_t len = blocks_row_len(shape, gallery->dim);
	uint8_t stored[sizeof(row->facts) + sizeof(row->copy)];

	memcpy(stored, &row->facts, sizeof(row->facts));
	if (shape->value_bits == NARROW_BITS)
		narrow_pack(row->floats, gallery->dim, stored + sizeof(row->facts));
	else
		memcpy(stored + sizeof(row->facts), row->floats, gallery->dim * sizeof(float));
	segment_patch(
		txn,
		plane_key(gallery->set, segment->head.last_row, PLANE_ROWS, at / shape->block_rows),
		at % shape->block_rows * len, stored, len);
	bytes_wipe(stored, len);
}

void segment_put(struct db_txn *txn, const struct gallery_record *gallery,
		 const struct segment *segment, uint32_t at, const struct row *row)
{
	const size_t len = gallery->dim * sizeof(float);
	const uint64_t last = segment->head.last_row;

	if (segment_has_blocks(segment)) {
		segment_put_in_block(txn, gallery, segment, at, row);
		return;
	}
	segment_patch(txn, plane_key(gallery->set, last, PLANE_FACTS, 0), at * sizeof(row->facts),
		      &row->facts, sizeof(row->facts));
	segment_patch(txn, plane_key(gallery->set, last, PLANE_F32, at / PLANES_PART_ROWS),
		      VECTOR_OFFSET + at % PLANES_PART_ROWS * len, row->floats, len);
}

void segment_erase(struct db_txn *txn, const struct gallery_record *gallery,
		   struct segment *segment, uint32_t at)
{
	if (segment_has_blocks(segment))
		blocks_erase(txn, gallery, segment, at);
	else
		planes_erase(txn, gallery, segment, at);
	heads_store_erase(txn, gallery, segment, at);
	segment->live[at / 64] &= ~(UINT64_C(1) << (at % 64));
	segment->head.live--;
	segment_write_head(txn, gallery->set, segment);
	if (segment_is_sparse(segment))
		db_put(txn, DB_META, segment_sparse_key(), (struct bytes){0});
}

void segment_drop(struct db_txn *txn, struct gallery_record *gallery, const struct segment *segment)
{
	const uint64_t last_row = segment->head.last_row;
	struct record_key key = plane_key(gallery->set, last_row, PLANE_HEAD, 0);
	struct bytes found;
	struct db_cursor cursor;

	gallery->segments--;
	gallery->dead_rows -= segment->head.rows - segment->head.live;
	/* LMDB reads the first page of each value that it frees. */
	for (enum plane plane = PLANE_SIGNS; plane <= PLANE_ROWS; plane++)
		segment_prefetch(txn, gallery, segment, plane);
	db_cursor_open(txn, DB_SEGMENTS, &cursor);
	while (db_cursor_seek(&cursor, key_bytes(&key), &found, NULL) &&
	       key_in_gallery(found, gallery->set) && key_row(found) == last_row)
		db_cursor_delete(&cursor);
	db_cursor_close(&cursor);
}

void segment_prefetch_rows(struct db_txn *txn, const struct gallery_record *gallery,
			   const struct segment *segment)
{
	if (segment_has_blocks(segment)) {
		segment_prefetch(txn, gallery, segment, PLANE_ROWS);
	} else {
		segment_prefetch(txn, gallery, segment, PLANE_FACTS);
		segment_prefetch(txn, gallery, segment, PLANE_F32);
	}
}
