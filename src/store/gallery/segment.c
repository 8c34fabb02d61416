#include "segment.h"

#include "blocks.h"
#include "heads_store.h"
#include "narrow.h"
#include "planes.h"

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

bool segment_at_or_after(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row,
			 struct segment *out)
{
	struct record_key key = plane_key(gallery->set, row, PLANE_HEAD, 0);
	struct db_each each;
	bool found;

	db_each_open(txn, DB_SEGMENTS, key_bytes(&key), sizeof(gallery->set), &each);
	found = db_each_next(&each);
	db_each_close(&each);
	if (found && !segment_parse(each.value, out))
		txn->error = BM_ECORRUPT;
	return found && !txn->error;
}

bool segment_facts(struct segment_reader *reader, uint32_t at, struct row_facts *out)
{
	const uint8_t *facts = segment_has_blocks(reader->segment) ? blocks_row(reader, at)
								   : planes_facts(reader, at);

	if (facts)
		memcpy(out, facts, sizeof(*out));
	return facts;
}

bool segment_row(struct segment_reader *reader, uint32_t at, struct row *out)
{
	const size_t dim = reader->gallery->dim;
	const uint8_t *values;

	if (!segment_facts(reader, at, &out->facts))
		return false;
	values = segment_has_blocks(reader->segment) ? blocks_row(reader, at) + sizeof(out->facts)
						     : planes_floats(reader, at);
	if (!values)
		return false;
	if (reader->segment->shape.value_bits == NARROW_BITS) {
		narrow_unpack(values, dim, out->copy);
		out->floats = out->copy;
	} else {
		row_point_to(out, values, dim);
	}
	return true;
}

static uint32_t segment_clamp(uint64_t n, uint32_t max)
{
	return n < max ? (uint32_t)n : max;
}

uint32_t segment_position(struct segment_reader *reader, uint64_t row)
{
	const struct segment_head *head = &reader->segment->head;
	uint32_t low = 0, high = head->rows;
	struct row_facts facts;

	/* Row numbers in blocks always ascend. If they have no gaps, no block has to be read. */
	if (segment_has_blocks(reader->segment)) {
		high = row <= head->first_row ? 0 : segment_clamp(row - head->first_row, high);
		low = head->rows - (row > head->last_row
					    ? 0
					    : segment_clamp(head->last_row - row + 1, head->rows));
	}
	while (low < high && segment_facts(reader, low + (high - low) / 2, &facts)) {
		if (facts.row < row)
			low += (high - low) / 2 + 1;
		else
			high = low + (high - low) / 2;
	}
	return low;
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
	struct bytes found, value;
	struct db_cursor cursor;

	gallery->segments--;
	gallery->dead_rows -= segment->head.rows - segment->head.live;
	/* LMDB reads the first page of each value that it frees. */
	for (enum plane plane = PLANE_SIGNS; plane <= PLANE_ROWS; plane++)
		segment_prefetch(txn, gallery, segment, plane);
	db_cursor_open(txn, DB_SEGMENTS, &cursor);
	while (db_cursor_seek(&cursor, key_bytes(&key), &found, &value) &&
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
