#include "row.h"

#include <math.h>

#include "match/score/score.h"
#include "segment.h"
#include "store/db/damage.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/record.h"

int facts_verify(const struct row_facts *facts)
{
	return db_record_check((struct bytes){(const uint8_t *)facts, sizeof(*facts)},
			       sizeof(*facts));
}

bool facts_correct(struct row_facts *facts)
{
	return damage_correct(facts, sizeof(*facts), sizeof(*facts));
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
	row_point_to(out, value.data + VECTOR_OFFSET, dim);
	memcpy(&out->facts, value.data + VECTOR_OFFSET + dim * sizeof(float), sizeof(out->facts));
	return 0;
}

static bool row_has_lost_number(struct segment_reader *reader, uint32_t at)
{
	struct row_facts facts;

	return segment_is_live(reader->segment, at) && segment_facts(reader, at, &facts) &&
	       !facts_correct(&facts);
}

/* The position of a row in a segment; false when it is not there. */
static bool row_position(struct segment_reader *reader, uint64_t row, uint32_t *out)
{
	*out = segment_position(reader, row);
	if (*out >= reader->segment->head.rows)
		return false;
	return segment_number(reader, *out) == row || (*out && row_has_lost_number(reader, --*out));
}

/* The same in a segment whose rows may not ascend. */
static bool row_position_unsorted(struct segment_reader *reader, uint64_t row, uint32_t *out)
{
	struct row_facts facts;

	if (segment_has_blocks(reader->segment) &&
	    !segment_is_suspect(reader->txn, reader->gallery->set, reader->segment))
		return false;
	for (*out = 0; *out < reader->segment->head.rows && segment_facts(reader, *out, &facts);
	     ++*out) {
		if (facts.row == row)
			return true;
	}
	return false;
}

/* A row in its segment. */
struct row_place {
	struct segment segment;
	struct segment_reader reader;
	uint32_t at;
};

static bool row_next_segment(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row,
			     struct row_place *place)
{
	place->reader = segment_reader(txn, gallery, &place->segment);
	return segment_at_or_after(txn, gallery, row, &place->segment);
}

static bool row_search_segments(struct db_txn *txn, const struct gallery_record *gallery,
				uint64_t row,
				bool (*position)(struct segment_reader *, uint64_t, uint32_t *),
				struct row_place *place)
{
	for (uint64_t from = 0; row_next_segment(txn, gallery, from, place);
	     from = place->segment.head.last_row + 1) {
		if (position(&place->reader, row, &place->at))
			return true;
	}
	return false;
}

/* This lets a store that awaits its repair (repair.h) be checked, backed up and dumped. */
static bool row_find_misplaced(struct db_txn *txn, const struct gallery_record *gallery,
			       uint64_t row, struct row_place *place)
{
	return !catalog_is_ordered(txn, gallery) &&
	       (row_search_segments(txn, gallery, row, row_position, place) ||
		row_search_segments(txn, gallery, row, row_position_unsorted, place));
}

static int row_find_sealed(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row,
			   struct row_place *place)
{
	const bool found = (row_next_segment(txn, gallery, row, place) &&
			    (row_position(&place->reader, row, &place->at) ||
			     (segment_has_blocks(&place->segment) &&
			      row_position_unsorted(&place->reader, row, &place->at)))) ||
			   row_find_misplaced(txn, gallery, row, place);

	if (!found)
		return txn->error ? txn->error : BM_ECORRUPT;
	return segment_is_live(&place->segment, place->at) ? 0 : BM_ECORRUPT;
}

int row_find(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row,
	     struct row *out)
{
	struct record_key key = row_key(gallery->set, row);
	struct row_place place;
	struct bytes value;
	int error;

	if (db_get(txn, DB_TAIL, key_bytes(&key), &value)) {
		error = tail_row_parse(value, gallery->dim, out);
	} else {
		error = row_find_sealed(txn, gallery, row, &place);
		if (!error && !segment_row(&place.reader, place.at, out))
			return txn->error;
	}
	return error;
}

bool row_is_intact(const struct row *row, uint64_t number, size_t dim)
{
	return row->facts.row == number && !row_verify(&row->facts, row->floats, dim);
}

static bool row_damage_lasts(struct db_txn *txn, struct bytes key)
{
	struct gallery_record gallery;
	struct row row;

	return catalog_find_set(txn, bytes_get_be32(key.data), &gallery) &&
	       !row_find(txn, &gallery, key_row(key), &row) &&
	       !row_is_intact(&row, key_row(key), gallery.dim);
}

void row_note_damage(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row)
{
	const struct record_key key = row_key(gallery->set, row);

	catalog_note_damage(txn, gallery->set,
			    &(struct damage){.kind = "template",
					     .table = DB_TAIL,
					     .key = key_bytes(&key),
					     .lasts = row_damage_lasts});
}

int row_read(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row,
	     struct row *out)
{
	const int error = row_find(txn, gallery, row, out);

	if (error || row_is_intact(out, row, gallery->dim))
		return error;
	row_note_damage(txn, gallery, row);
	return BM_ECORRUPT;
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

uint64_t row_mark(const struct row_facts *facts)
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
		struct segment_reader reader = segment_reader(txn, gallery, &segment);

		segment_prefetch(txn, gallery, &segment,
				 segment_has_blocks(&segment) ? PLANE_ROWS : PLANE_FACTS);
		for (uint32_t at = 0; at < segment.head.rows; at++) {
			if (segment_is_live(&segment, at) && segment_facts(&reader, at, &row.facts))
				*out += row_mark(&row.facts);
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

int row_put_back(struct db_txn *txn, const struct gallery_record *gallery, const struct row *row)
{
	const struct record_key key = row_key(gallery->set, row->facts.row);
	struct row_place place;
	struct bytes value;
	int error;

	if (db_get(txn, DB_TAIL, key_bytes(&key), &value)) {
		row_write(txn, gallery->set, gallery->dim, &row->facts, row->floats);
		return txn->error;
	}
	error = row_find_sealed(txn, gallery, row->facts.row, &place);
	if (!error)
		segment_put(txn, gallery, &place.segment, place.at, row);
	return error ? error : txn->error;
}

static int row_remove_sealed(struct db_txn *txn, struct gallery_record *gallery, uint64_t row)
{
	struct row_place place;
	struct row_facts facts;
	int error = row_find_sealed(txn, gallery, row, &place);

	if (error || !segment_facts(&place.reader, place.at, &facts))
		return error ? error : txn->error;
	gallery->rows_sum -= row_mark(&facts);
	segment_erase(txn, gallery, &place.segment, place.at);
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
