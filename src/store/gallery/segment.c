#include "segment.h"

#include <stdlib.h>

#include "record.h"

static bool segment_parse(struct db_txn *txn, const struct gallery_record *gallery,
			  struct bytes value, struct segment *out)
{
	struct record_key key;
	struct bytes facts;
	size_t words;

	txn->error = db_record_check(value, sizeof(out->head));
	if (txn->error)
		return false;
	memcpy(&out->head, value.data, sizeof(out->head));
	words = live_words(out->head.rows);
	key = plane_key(gallery->set, out->head.last_row, PLANE_FACTS, 0);
	if (out->head.rows > SEGMENT_ROWS ||
	    value.len != sizeof(out->head) + words * sizeof(uint64_t) ||
	    !db_get(txn, DB_SEGMENTS, key_bytes(&key), &facts) ||
	    facts.len != plane_len(out->head.rows * sizeof(*out->facts))) {
		txn->error = txn->error ? txn->error : BM_ECORRUPT;
		return false;
	}
	memcpy(out->live, value.data + sizeof(out->head), words * sizeof(uint64_t));
	out->facts = (const struct row_facts *)(const void *)facts.data;
	return true;
}

void segment_write_head(struct db_txn *txn, uint32_t gallery, const struct segment *segment)
{
	struct record_key key = plane_key(gallery, segment->head.last_row, PLANE_HEAD, 0);
	size_t live_len = live_words(segment->head.rows) * sizeof(uint64_t);
	uint8_t value[sizeof(segment->head) + sizeof(segment->live)];

	memcpy(value, &segment->head, sizeof(segment->head));
	memcpy(value + sizeof(segment->head), segment->live, live_len);
	db_put_record(txn, DB_SEGMENTS, key_bytes(&key), value, sizeof(segment->head) + live_len);
}

bool segment_at_or_after(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row,
			 struct segment *out)
{
	struct record_key key = plane_key(gallery->set, row, PLANE_HEAD, 0);
	struct db_each each;
	bool ok;

	db_each_open(txn, DB_SEGMENTS, key_bytes(&key), sizeof(gallery->set), &each);
	ok = db_each_next(&each);
	db_each_close(&each);
	return ok && segment_parse(txn, gallery, each.value, out);
}

const float *segment_part(struct db_txn *txn, const struct gallery_record *gallery,
			  const struct segment *segment, uint32_t part)
{
	struct record_key key = plane_key(gallery->set, segment->head.last_row, PLANE_F32, part);
	uint32_t rows = segment->head.rows - part * PART_ROWS;
	struct bytes value;

	if (rows > PART_ROWS)
		rows = PART_ROWS;
	if (!db_get(txn, DB_SEGMENTS, key_bytes(&key), &value) ||
	    value.len != plane_len(VECTOR_OFFSET + (size_t)rows * gallery->dim * sizeof(float))) {
		txn->error = txn->error ? txn->error : BM_ECORRUPT;
		return NULL;
	}
	return (const float *)(const void *)(value.data + VECTOR_OFFSET);
}

size_t segment_codes_len(uint32_t rows, size_t dim)
{
	return plane_len(VECTOR_OFFSET + code_sign_bytes(rows, dim) + code_nibble_bytes(rows, dim));
}

bool segment_codes(struct db_txn *txn, const struct gallery_record *gallery,
		   const struct segment *segment, struct code_segment *out)
{
	struct record_key key = plane_key(gallery->set, segment->head.last_row, PLANE_CODES, 0);
	struct bytes value;
	bool aligned;

	if (!db_get(txn, DB_SEGMENTS, key_bytes(&key), &value) ||
	    value.len != segment_codes_len(segment->head.rows, gallery->dim)) {
		txn->error = txn->error ? txn->error : BM_ECORRUPT;
		return false;
	}
	aligned = (uintptr_t)(value.data + VECTOR_OFFSET) % CODE_ALIGN == 0;
	if (!aligned && !txn->writes)
		txn->error = BM_ECORRUPT;
	if (!aligned)
		return false;
	*out = (struct code_segment){
		.signs = value.data + VECTOR_OFFSET,
		.nibbles = value.data + VECTOR_OFFSET +
			   code_sign_bytes(segment->head.rows, gallery->dim),
		.live = segment->live,
		.rows = segment->head.rows,
	};
	return true;
}

void segment_drop(struct db_txn *txn, struct gallery_record *gallery, const struct segment *segment)
{
	const uint64_t last_row = segment->head.last_row;
	struct record_key key = plane_key(gallery->set, last_row, PLANE_HEAD, 0);
	struct bytes found, value;
	struct db_cursor cursor;

	gallery->segments--;
	gallery->dead_rows -= segment->head.rows - segment->head.live;
	db_cursor_open(txn, DB_SEGMENTS, &cursor);
	while (db_cursor_seek(&cursor, key_bytes(&key), &found, &value) &&
	       key_in_gallery(found, gallery->set) && key_row(found) == last_row)
		db_cursor_delete(&cursor);
	db_cursor_close(&cursor);
}

void segments_drop(struct db_txn *txn, struct gallery_record *gallery)
{
	struct segment segment;

	while (segment_at_or_after(txn, gallery, 0, &segment))
		segment_drop(txn, gallery, &segment);
}
