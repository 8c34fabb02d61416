#include "row.h"

#include <math.h>

#include "catalog.h"
#include "match/score/score.h"
#include "record.h"
#include "segment.h"

int facts_verify(const struct row_facts *facts)
{
	return db_record_check((struct bytes){(const uint8_t *)facts, sizeof(*facts)},
			       sizeof(*facts));
}

void row_seal(struct row_facts *facts, const float *floats, size_t dim)
{
	facts->template_sum = bytes_checksum(floats, dim * sizeof(float));
	db_record_stamp(facts, sizeof(*facts));
}

bool row_is_unit(const float *floats, size_t dim)
{
	return fabsf(score_dot(floats, floats, dim) - 1) < 0.01f;
}

int row_verify(const struct row_facts *facts, const float *floats, size_t dim)
{
	if (facts_verify(facts) || !row_is_unit(floats, dim))
		return BM_ECORRUPT;
	return facts->template_sum == bytes_checksum(floats, dim * sizeof(float)) ? 0 : BM_ECORRUPT;
}

static size_t tail_len(size_t dim)
{
	return VECTOR_OFFSET + dim * sizeof(float) + sizeof(struct row_facts);
}

int tail_row_parse(struct bytes value, size_t dim, struct row *out)
{
	if (value.len != tail_len(dim))
		return BM_ECORRUPT;
	out->floats = (const float *)(const void *)(value.data + VECTOR_OFFSET);
	if ((uintptr_t)out->floats % _Alignof(float)) {
		memcpy(out->copy, out->floats, dim * sizeof(float));
		out->floats = out->copy;
	}
	memcpy(&out->facts, value.data + VECTOR_OFFSET + dim * sizeof(float), sizeof(out->facts));
	return 0;
}

/* The position of a row in a segment; false when it is not there. */
static bool row_position(const struct segment *segment, uint64_t row, uint32_t *out)
{
	uint32_t low = 0, high = segment->head.rows;

	while (low < high) {
		uint32_t middle = low + (high - low) / 2;

		if (segment->facts[middle].row < row)
			low = middle + 1;
		else
			high = middle;
	}
	*out = low;
	return low < segment->head.rows && segment->facts[low].row == row;
}

/* The same in a segment whose rows may not ascend. */
static bool row_position_unsorted(const struct segment *segment, uint64_t row, uint32_t *out)
{
	for (*out = 0; *out < segment->head.rows; ++*out) {
		if (segment->facts[*out].row == row)
			return true;
	}
	return false;
}

static bool row_search_segments(struct db_txn *txn, const struct gallery_record *gallery,
				uint64_t row,
				bool (*position)(const struct segment *, uint64_t, uint32_t *),
				struct segment *segment, uint32_t *at)
{
	for (uint64_t from = 0; segment_at_or_after(txn, gallery, from, segment);
	     from = segment->head.last_row + 1) {
		if (position(segment, row, at))
			return true;
	}
	return false;
}

/* This lets a store that awaits its repair (repair.h) be checked, backed up and dumped. */
static bool row_find_misplaced(struct db_txn *txn, const struct gallery_record *gallery,
			       uint64_t row, struct segment *segment, uint32_t *at)
{
	return !catalog_is_ordered(txn, gallery) &&
	       (row_search_segments(txn, gallery, row, row_position, segment, at) ||
		row_search_segments(txn, gallery, row, row_position_unsorted, segment, at));
}

static int row_find_sealed(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row,
			   struct segment *segment, uint32_t *at)
{
	const bool found = (segment_at_or_after(txn, gallery, row, segment) &&
			    row_position(segment, row, at)) ||
			   row_find_misplaced(txn, gallery, row, segment, at);

	if (!found)
		return txn->error ? txn->error : BM_ECORRUPT;
	return segment->live[*at / 64] >> (*at % 64) & 1 ? 0 : BM_ECORRUPT;
}

int row_read(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row,
	     struct row *out)
{
	struct record_key key = row_key(gallery->set, row);
	struct segment segment;
	struct bytes value;
	uint32_t at;
	int error;

	if (db_get(txn, DB_TAIL, key_bytes(&key), &value)) {
		error = tail_row_parse(value, gallery->dim, out);
	} else {
		error = row_find_sealed(txn, gallery, row, &segment, &at);
		if (!error) {
			const float *part = segment_part(txn, gallery, &segment, at / PART_ROWS);

			if (!part)
				return txn->error;
			out->facts = segment.facts[at];
			out->floats = part + (size_t)(at % PART_ROWS) * gallery->dim;
		}
	}
	if (!error && out->facts.row != row)
		error = BM_ECORRUPT;
	return error ? error : row_verify(&out->facts, out->floats, gallery->dim);
}

void tail_from(struct db_txn *txn, uint32_t gallery, uint64_t row, struct db_each *out)
{
	struct record_key key = row_key(gallery, row);

	db_each_open(txn, DB_TAIL, key_bytes(&key), sizeof(gallery), out);
}

uint64_t rows_first(struct db_txn *txn, const struct gallery_record *gallery)
{
	uint64_t first = gallery->next_row;
	struct segment segment;
	struct db_each tail;

	tail_from(txn, gallery->set, 0, &tail);
	if (db_each_next(&tail))
		first = key_row(tail.key);
	db_each_close(&tail);
	if (segment_at_or_after(txn, gallery, 0, &segment) && segment.head.first_row < first)
		first = segment.head.first_row;
	return first;
}

/* Of a row's number and facts, the same under every generation of the key. */
static uint64_t row_mark(const struct row_facts *facts)
{
	struct row_facts mark = *facts;

	mark.row = row_under(facts->row, 0);
	return bytes_checksum(&mark.row, sizeof(mark) - offsetof(struct row_facts, row));
}

int rows_sum(struct db_txn *txn, const struct gallery_record *gallery, uint64_t *out)
{
	struct segment segment;
	struct db_each tail;
	uint64_t next = 0;
	struct row row;
	int error = 0;

	*out = 0;
	tail_from(txn, gallery->set, 0, &tail);
	while (!error && db_each_next(&tail)) {
		error = tail_row_parse(tail.value, gallery->dim, &row);
		if (!error)
			*out += row_mark(&row.facts);
	}
	db_each_close(&tail);
	while (!error && segment_at_or_after(txn, gallery, next, &segment)) {
		for (uint32_t at = 0; at < segment.head.rows; at++) {
			if (segment.live[at / 64] >> (at % 64) & 1)
				*out += row_mark(&segment.facts[at]);
		}
		next = segment.head.last_row + 1;
	}
	return error ? error : txn->error;
}

void row_number(struct gallery_record *gallery, uint64_t row, struct row_facts *facts,
		const float *floats)
{
	facts->row = row;
	row_seal(facts, floats, gallery->dim);
	gallery->rows_sum += row_mark(facts);
	gallery->tail_rows++;
}

void row_write(struct db_txn *txn, uint32_t set, size_t dim, const struct row_facts *facts,
	       const float *floats)
{
	struct record_key key = row_key(set, facts->row);
	uint8_t *value = db_reserve(txn, DB_TAIL, key_bytes(&key), tail_len(dim));

	if (!value)
		return;
	memset(value, 0, VECTOR_OFFSET);
	memcpy(value + VECTOR_OFFSET, floats, dim * sizeof(float));
	memcpy(value + VECTOR_OFFSET + dim * sizeof(float), facts, sizeof(*facts));
}

void row_add(struct db_txn *txn, struct gallery_record *gallery, uint64_t row,
	     struct row_facts *facts, const float *floats)
{
	row_number(gallery, row, facts, floats);
	row_write(txn, gallery->set, gallery->dim, facts, floats);
}

void row_append(struct db_txn *txn, struct gallery_record *gallery, struct row_facts *facts,
		const float *floats)
{
	row_add(txn, gallery, gallery->next_row++, facts, floats);
}

/* A copy of a value in its place, to be changed; NULL with the transaction's error set. */
static uint8_t *row_rewrite_plane(struct db_txn *txn, struct record_key key, size_t min)
{
	struct bytes old;
	uint8_t *value;

	if (!db_get(txn, DB_SEGMENTS, key_bytes(&key), &old) || old.len < min) {
		txn->error = txn->error ? txn->error : BM_ECORRUPT;
		return NULL;
	}
	/* The old bytes stay readable: LMDB reuses no page within a transaction. */
	value = db_reserve(txn, DB_SEGMENTS, key_bytes(&key), old.len);
	return value && value != old.data ? memmove(value, old.data, old.len) : value;
}

/* No copy stays: neither the template nor its codes nor whose it was. */
static void row_erase_sealed(struct db_txn *txn, const struct gallery_record *gallery,
			     const struct segment *segment, uint32_t at)
{
	size_t vector = gallery->dim * sizeof(float);
	size_t from = VECTOR_OFFSET + (at % PART_ROWS) * vector;
	uint64_t last = segment->head.last_row, row = segment->facts[at].row;
	size_t signs = code_sign_bytes(segment->head.rows, gallery->dim);
	size_t codes = VECTOR_OFFSET + signs + code_nibble_bytes(segment->head.rows, gallery->dim);
	struct row_facts *facts;
	uint8_t *value;

	value = row_rewrite_plane(txn, plane_key(gallery->set, last, PLANE_F32, at / PART_ROWS),
				  from + vector);
	if (value)
		memset(value + from, 0, vector);
	value = row_rewrite_plane(txn, plane_key(gallery->set, last, PLANE_CODES, 0), codes);
	if (value)
		code_erase(at, gallery->dim, value + VECTOR_OFFSET, value + VECTOR_OFFSET + signs);
	facts = (void *)row_rewrite_plane(txn, plane_key(gallery->set, last, PLANE_FACTS, 0),
					  (at + 1) * sizeof(*facts));
	if (facts) /* the order of rows stays, for the search of others */
		facts[at] = (struct row_facts){.row = row};
}

static int row_remove_sealed(struct db_txn *txn, struct gallery_record *gallery, uint64_t row)
{
	struct segment segment;
	uint32_t at;
	int error = row_find_sealed(txn, gallery, row, &segment, &at);

	if (error)
		return error;
	gallery->rows_sum -= row_mark(&segment.facts[at]);
	row_erase_sealed(txn, gallery, &segment, at);
	segment.live[at / 64] &= ~(UINT64_C(1) << (at % 64));
	segment.head.live--;
	segment_write_head(txn, gallery->set, &segment);
	gallery->dead_rows++;
	return txn->error;
}

int row_remove(struct db_txn *txn, struct gallery_record *gallery, uint64_t row)
{
	struct record_key key = row_key(gallery->set, row);
	struct bytes value;
	struct row found;
	int error;

	db_want_scrub(txn->db);
	if (!db_get(txn, DB_TAIL, key_bytes(&key), &value))
		return txn->error ? txn->error : row_remove_sealed(txn, gallery, row);
	error = tail_row_parse(value, gallery->dim, &found);
	if (error)
		return error;
	gallery->rows_sum -= row_mark(&found.facts);
	gallery->tail_rows--;
	db_delete(txn, DB_TAIL, key_bytes(&key));
	return txn->error;
}
