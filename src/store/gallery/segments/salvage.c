#include "salvage.h"

#include "narrow.h"
#include "segment.h"
#include "store/db/damage.h"

/* One value in 16,000 of a rotated template is beyond so many standard deviations. */
#define SALVAGE_DEVIATIONS 4
/* An estimate is at least this long, because a vector of zeros has no codes. */
#define SALVAGE_LEAST 0x1p-6f

static void salvage_copy(struct row *row, size_t dim)
{
	row->floats = memmove(row->copy, row->floats, dim * sizeof(float));
}

float salvage_estimate(struct row *row, size_t dim)
{
	const float limit = SALVAGE_DEVIATIONS / sqrtf((float)dim);
	float squares = 0;

	salvage_copy(row, dim);
	for (size_t i = 0; i < dim; i++) {
		if (!(fabsf(row->copy[i]) < limit))
			row->copy[i] = 0;
		squares += row->copy[i] * row->copy[i];
	}
	if (squares < SALVAGE_LEAST * SALVAGE_LEAST)
		row->copy[0] = SALVAGE_LEAST;
	return squares;
}

static bool salvage_has_sum(const struct row *row, size_t dim)
{
	return row->facts.template_sum == bytes_checksum(row->floats, dim * sizeof(float));
}

/* Flips a bit of two values, in their packed form or as floats. */
static void salvage_flip(float pair[2], unsigned bit, bool is_packed)
{
	uint8_t bytes[2 * sizeof(float)];

	memcpy(bytes, pair, sizeof(bytes));
	if (is_packed)
		narrow_pack(pair, 2, bytes);
	bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
	if (is_packed)
		narrow_unpack(bytes, 2, pair);
	else
		memcpy(pair, bytes, sizeof(bytes));
}

static bool salvage_try_bits(struct row *row, size_t dim, unsigned value_bits)
{
	for (size_t i = 0; i < dim; i += 2) {
		for (unsigned bit = 0; bit < 2 * value_bits; bit++) {
			salvage_flip(row->copy + i, bit, value_bits == NARROW_BITS);
			if (salvage_has_sum(row, dim))
				return true;
			salvage_flip(row->copy + i, bit, value_bits == NARROW_BITS);
		}
	}
	return false;
}

static bool salvage_values(struct row *row, size_t dim)
{
	salvage_copy(row, dim);
	return (salvage_has_sum(row, dim) ||
		(narrow_fits(row->copy, dim) && salvage_try_bits(row, dim, NARROW_BITS)) ||
		salvage_try_bits(row, dim, 32)) &&
	       row_is_unit(row->copy, dim);
}

bool salvage_row(struct db_txn *txn, const struct gallery_record *gallery, uint64_t number,
		 struct row *row)
{
	struct record_key key;

	if (row_is_intact(row, number, gallery->dim))
		return true;
	(void)facts_correct(&row->facts);
	row->facts.row = number;
	if (!salvage_values(row, gallery->dim))
		(void)salvage_estimate(row, gallery->dim);
	row_note_damage(txn, gallery, number);
	if (!row_is_intact(row, number, gallery->dim))
		return false;
	key = row_key(gallery->set, number);
	if (txn->writes)
		damage_log_mended(DB_TAIL, key_bytes(&key));
	return true;
}

void salvage_add(struct db_txn *txn, struct gallery_record *gallery, uint64_t number,
		 struct row_facts *facts, const float *floats)
{
	const bool has_facts = !facts_verify(facts);

	facts->row = number;
	facts->template_sum = 0;
	if (has_facts)
		db_record_stamp(facts, sizeof(*facts));
	gallery->rows_sum += row_mark(facts);
	gallery->tail_rows++;
	row_write(txn, gallery->set, gallery->dim, facts, floats);
	row_note_damage(txn, gallery, number);
}

/* The number stays behind in a segment, so it is corrected first. */
int salvage_remove(struct db_txn *txn, struct gallery_record *gallery, uint64_t number,
		   struct row *row)
{
	int error = 0;

	if (!row_is_intact(row, number, gallery->dim)) {
		(void)salvage_row(txn, gallery, number, row);
		error = row_put_back(txn, gallery, row);
	}
	return error ? error : row_remove(txn, gallery, number);
}

struct row_facts salvage_facts(const struct gallery_record *gallery, const struct subject *subject,
			       const struct stored_encounter *encounter)
{
	struct row_facts facts = {
		.capture = encounter_capture(gallery, encounter),
		.expires_ms = enrolment_is_inactive(encounter->enrolment) ? INT64_MIN
									  : encounter->expires_ms,
		.type = bytes_checksum(encounter->type,
				       strnlen(encounter->type, sizeof(encounter->type))),
		.site = bytes_checksum(encounter->site,
				       strnlen(encounter->site, sizeof(encounter->site))),
	};

	memcpy(facts.subject, subject->pseudonym, KEYS_PSEUDONYM_LEN);
	return facts;
}

int salvage_find(struct db_txn *txn, const struct gallery_record *gallery, uint64_t *number,
		 struct row *out)
{
	int error = row_find(txn, gallery, *number, out);

	while (error == BM_ECORRUPT && gallery->version >= ROWS_KEEP_NUMBERS &&
	       row_generation(*number) < row_generation(gallery->next_row)) {
		*number = row_under(*number, row_generation(*number) + 1);
		error = row_find(txn, gallery, *number, out);
		if (!error && !facts_verify(&out->facts))
			return BM_ECORRUPT;
	}
	return error;
}

static void salvage_restore_facts(struct row *row, struct row_facts facts)
{
	facts.row = row->facts.row;
	facts.template_sum = row->facts.template_sum;
	db_record_stamp(&facts, sizeof(facts));
	row->facts = facts;
}

static int salvage_encounter(const struct gallery_store *store, struct db_txn *txn,
			     const struct gallery_record *gallery, struct subject *subject,
			     struct stored_encounter *encounter)
{
	uint64_t number = encounter_row(gallery, encounter);
	struct row row;
	int error = salvage_find(txn, gallery, &number, &row);

	if (error || row_is_intact(&row, number, gallery->dim))
		return error;
	if (!salvage_row(txn, gallery, number, &row) && facts_verify(&row.facts))
		salvage_restore_facts(&row, salvage_facts(gallery, subject, encounter));
	error = row_put_back(txn, gallery, &row);
	bytes_wipe(&row, sizeof(row));
	encounter_set_row(gallery, encounter, number);
	return error ? error : subject_write(store, txn, gallery->id, subject, NULL);
}

int salvage_subject(const struct gallery_store *store, struct db_txn *txn,
		    const struct gallery_record *gallery, struct subject *subject,
		    const struct stored_encounter *only)
{
	struct gallery_record view = *gallery;
	int error = 0;

	view.is_staged = 1;
	view.set = gallery->staged.set;
	view.dim = gallery->staged.dim;
	for (uint16_t i = 0; !error && i < subject->n; i++) {
		struct stored_encounter *encounter = &subject->encounters[i];

		if (only && encounter != only)
			continue;
		error = salvage_encounter(store, txn, gallery, subject, encounter);
		if (!error && view.set && encounter_row(&view, encounter))
			error = salvage_encounter(store, txn, &view, subject, encounter);
	}
	return error;
}

static bool salvage_next_in_tail(struct db_txn *txn, const struct gallery_record *gallery,
				 struct salvage_walk *walk)
{
	struct db_each tail;
	bool found = false;

	tail_from(txn, gallery->set, walk->tail_from, &tail);
	while (!found && db_each_next(&tail) && key_row(tail.key) + 1 > walk->tail_from) {
		walk->number = key_row(tail.key);
		walk->tail_from = walk->number + 1;
		found = !tail_row_parse(tail.value, gallery->dim, &walk->row) &&
			walk->wants(walk->ctx, walk->number, &walk->row);
	}
	db_each_close(&tail);
	return found;
}

static bool salvage_next_in_segment(struct segment_reader reader, struct salvage_walk *walk)
{
	segment_prefetch_rows(reader.txn, reader.gallery, reader.segment);
	while (walk->at < reader.segment->head.rows) {
		const uint32_t at = walk->at++;

		if (!segment_is_live(reader.segment, at) || !segment_row(&reader, at, &walk->row))
			continue;
		walk->number = segment_number(&reader, at);
		if (walk->wants(walk->ctx, walk->number, &walk->row))
			return true;
	}
	return false;
}

bool salvage_next(struct db_txn *txn, const struct gallery_record *gallery,
		  struct salvage_walk *walk)
{
	struct segment segment;

	while (segment_at_or_after(txn, gallery, walk->segment_from, &segment) &&
	       segment.head.last_row + 1 > walk->segment_from) {
		if (salvage_next_in_segment(segment_reader(txn, gallery, &segment), walk))
			return true;
		walk->segment_from = segment.head.last_row + 1;
		walk->at = 0;
	}
	return salvage_next_in_tail(txn, gallery, walk);
}
