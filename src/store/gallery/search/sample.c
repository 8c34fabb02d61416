/* Draws samples of a gallery's templates, and compares probes with them. */
#include <assert.h>

#include "match/score/score.h"
#include "store/gallery/lookalikes.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/record.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/segments/segment.h"
#include "store/gallery/templates/rotation.h"
#include "store/gallery/templates/staged.h"

/* SplitMix64 (Steele, Lea and Flood, 2014): good enough to draw by, and no system call. */
static uint64_t sample_draw(uint64_t *state)
{
	uint64_t z = (*state += UINT64_C(0x9e3779b97f4a7c15));

	z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
	z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
	return z ^ (z >> 31);
}

/*
 * Rows are drawn from here on; those of deleted subjects below are mostly gone. While
 * a gallery is re-encoded, the rows that have been moved stand for all.
 */
static uint64_t first_row(struct db_txn *txn, const struct gallery_record *gallery)
{
	uint64_t first = rows_first(txn, gallery);
	uint64_t start = generation_first_row(row_generation(gallery->next_row));

	return first < start ? start : first;
}

/* A row of the first segment at or above the one drawn: gaps between segments are few. */
static bool read_sealed(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row,
			uint64_t any, struct row *out)
{
	struct segment segment;
	struct segment_reader reader = segment_reader(txn, gallery, &segment);
	uint32_t at;

	if (!segment_at_or_after(txn, gallery, row, &segment) || !segment.head.rows)
		return false;
	at = (uint32_t)(any % segment.head.rows);
	return segment_is_live(&segment, at) && segment_row(&reader, at, out);
}

/* False where the draw met no row: it was deleted. */
static bool read_drawn(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row,
		       uint64_t any, struct row *out)
{
	struct record_key key = row_key(gallery->set, row);
	struct bytes value;

	if (db_get(txn, DB_TAIL, key_bytes(&key), &value)) {
		if (tail_row_parse(value, gallery->dim, out))
			return false;
	} else if (!read_sealed(txn, gallery, row, any, out)) {
		return false;
	}
	return !row_verify(&out->facts, out->floats, gallery->dim);
}

/* Who is no stranger to a probe: whom it is to show, and their look-alikes. */
struct sample_known {
	uint8_t subject[KEYS_PSEUDONYM_LEN];
	struct lookalikes lookalikes;
};

static bool sample_is_stranger(const struct sample_known *known, const struct row *row)
{
	return row->facts.expires_ms != INT64_MIN &&
	       memcmp(row->facts.subject, known->subject, KEYS_PSEUDONYM_LEN) != 0 &&
	       !lookalikes_have(&known->lookalikes, row->facts.subject);
}

static bool sample_has(const uint8_t (*people)[KEYS_PSEUDONYM_LEN], size_t n,
		       const uint8_t subject[KEYS_PSEUDONYM_LEN])
{
	for (size_t i = 0; i < n; i++) {
		if (!memcmp(people[i], subject, KEYS_PSEUDONYM_LEN))
			return true;
	}
	return false;
}

static struct gallery_stranger sample_score(const struct row *row, const struct turned *probe,
					    float recognisability)
{
	const float cosine = score_dot(row->floats, probe->probe, probe->pack->dim);
	const float own = capture_recognisability(row->facts.capture);
	struct gallery_stranger out = {
		.score = turned_score(probe, row->floats, cosine,
				      pack_margin(probe->pack, recognisability, own)),
		.recognisability = own,
		.row = row->facts.row,
	};

	memcpy(&out.person, row->facts.subject, sizeof(out.person));
	return out;
}

static size_t score_drawn(struct gallery_snapshot *snapshot, const struct gallery_record *gallery,
			  const struct sample_known *known, const struct turned *probe,
			  float recognisability, uint64_t seed, struct gallery_stranger *out,
			  size_t n)
{
	struct db_txn *txn = &snapshot->txn;
	uint64_t first = first_row(txn, gallery);
	uint8_t people[GALLERY_MAX_SAMPLE][KEYS_PSEUDONYM_LEN];
	size_t found = 0;
	struct row row;

	if (first >= gallery->next_row)
		return 0;
	for (size_t tries = 0; tries < 2 * n && found < n && !txn->error; tries++) {
		uint64_t at = first + sample_draw(&seed) % (gallery->next_row - first);

		if (!read_drawn(txn, gallery, at, sample_draw(&seed), &row) ||
		    !sample_is_stranger(known, &row) ||
		    sample_has(people, found, row.facts.subject))
			continue;
		memcpy(people[found], row.facts.subject, KEYS_PSEUDONYM_LEN);
		out[found++] = sample_score(&row, probe, recognisability);
	}
	return found;
}

/* The probe as the gallery's newest rows are stored, and who is no stranger to it. */
static int sample_turn(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		       const char *other_than, const float *probe, struct gallery_record *record,
		       struct sample_known *known, float *rotated, struct turned *turned)
{
	int error = catalog_find(&snapshot->txn, gallery->name, record);

	if (!error && gallery->is_staged)
		*record = staged_view(record);
	if (!error)
		error = catalog_fits(snapshot->store, record, gallery->dim);
	if (!error)
		error = subject_pseudonym(snapshot->store, record->id, other_than, known->subject);
	if (!error)
		error = lookalikes_read(&snapshot->txn, record->id, known->subject,
					&known->lookalikes);
	if (!error)
		error = rotation_apply(snapshot->store, record->set,
				       row_generation(record->next_row), probe, gallery->dim,
				       rotated);
	if (!error)
		error = turned_init(snapshot->store, record->set, row_generation(record->next_row),
				    catalog_pack(snapshot->store, record->digest), rotated, turned);
	return error;
}

int gallery_sample(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		   const char *other_than, const float *probe, float recognisability, uint64_t seed,
		   struct gallery_stranger *out, size_t max, size_t *n)
{
	_Alignas(64) float rotated[PACK_MAX_DIM];
	struct sample_known known;
	struct gallery_record record;
	struct turned turned;
	int error = sample_turn(snapshot, gallery, other_than, probe, &record, &known, rotated,
				&turned);

	assert(max <= GALLERY_MAX_SAMPLE);
	*n = 0;
	if (error)
		return error;
	*n = score_drawn(snapshot, &record, &known, &turned, recognisability, seed, out, max);
	bytes_wipe(rotated, gallery->dim * sizeof(float));
	return snapshot->txn.error;
}

int gallery_sample_rows(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			const char *other_than, const float *probe, float recognisability,
			const uint64_t *rows, size_t max, struct gallery_stranger *out, size_t *n)
{
	_Alignas(64) float rotated[PACK_MAX_DIM];
	uint8_t people[GALLERY_MAX_SAMPLE][KEYS_PSEUDONYM_LEN];
	struct sample_known known;
	struct gallery_record record;
	struct turned turned;
	struct row row;
	int error = sample_turn(snapshot, gallery, other_than, probe, &record, &known, rotated,
				&turned);

	assert(max <= GALLERY_MAX_SAMPLE);
	*n = 0;
	if (error)
		return error;
	for (size_t i = 0; i < max; i++) {
		/* Rows of an older generation of the key are on their way to a later number. */
		if (row_generation(rows[i]) != row_generation(record.next_row) ||
		    row_read(&snapshot->txn, &record, rows[i], &row) ||
		    !sample_is_stranger(&known, &row) || sample_has(people, *n, row.facts.subject))
			continue;
		memcpy(people[*n], row.facts.subject, KEYS_PSEUDONYM_LEN);
		out[(*n)++] = sample_score(&row, &turned, recognisability);
	}
	bytes_wipe(rotated, gallery->dim * sizeof(float));
	return snapshot->txn.error;
}

/* A second model may have no template of an encounter. */
static bool sample_is_in_use(const struct gallery_record *gallery,
			     const struct stored_encounter *encounter, int64_t now_ms)
{
	return !enrolment_is_inactive(encounter->enrolment) && encounter->expires_ms > now_ms &&
	       encounter_row(gallery, encounter);
}

/* NULL where none is in use. */
static const struct stored_encounter *sample_newest(const struct gallery_record *gallery,
						    const struct subject *subject, int64_t now_ms)
{
	for (size_t i = subject->n; i--;) {
		if (sample_is_in_use(gallery, &subject->encounters[i], now_ms))
			return &subject->encounters[i];
	}
	return NULL;
}

/* The least pseudonym among a subject and its look-alikes. */
static int sample_likeness(struct db_txn *txn, uint32_t gallery, const uint8_t *subject,
			   uint64_t *out)
{
	struct lookalikes others;
	int error = lookalikes_read(txn, gallery, subject, &others);

	*out = bytes_get_be64(subject);
	for (size_t i = 0; !error && i < others.n; i++) {
		if (bytes_get_be64(others.subjects[i]) < *out)
			*out = bytes_get_be64(others.subjects[i]);
	}
	return error == BM_ECORRUPT ? txn->error : error;
}

int gallery_sample_likeness(const struct gallery_store *store, struct db_txn *txn,
			    const struct gallery_info *gallery, const char *subject,
			    uint64_t *likeness)
{
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	int error = subject_pseudonym(store, gallery->id, subject, pseudonym);

	return error ? error : sample_likeness(txn, gallery->id, pseudonym, likeness);
}

int gallery_sample_people(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			  int64_t now_ms, struct gallery_member *out, size_t max, size_t *n)
{
	const struct gallery_record record = catalog_record(gallery);
	struct subject subject;
	struct db_each each;
	int error = 0;

	*n = 0;
	subject_each(&snapshot->txn, gallery->id, &each);
	while (!error && *n < max && db_each_next(&each)) {
		const struct stored_encounter *newest;
		struct gallery_member *member = &out[*n];

		error = subject_read(&snapshot->txn, gallery->id,
				     each.key.data + sizeof(gallery->id), &subject);
		newest = error ? NULL : sample_newest(&record, &subject, now_ms);
		if (error == BM_ECORRUPT)
			error = snapshot->txn.error;
		if (!newest)
			continue;
		memcpy(member->subject, subject.pseudonym, KEYS_PSEUDONYM_LEN);
		member->row = encounter_row(&record, newest);
		member->number = row_under(member->row, 0);
		error = sample_likeness(&snapshot->txn, gallery->id, subject.pseudonym,
					&member->likeness);
		++*n;
	}
	db_each_close(&each);
	return error ? error : snapshot->txn.error;
}

int gallery_sample_check(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			 const struct gallery_member *member, int64_t now_ms)
{
	const struct gallery_record record = catalog_record(gallery);
	struct subject subject;
	int error = subject_read(&snapshot->txn, gallery->id, member->subject, &subject);

	for (uint16_t i = 0; !error && i < subject.n; i++) {
		const struct stored_encounter *encounter = &subject.encounters[i];

		if (sample_is_in_use(&record, encounter, now_ms) &&
		    row_under(encounter_row(&record, encounter), 0) == member->number)
			return 0;
	}
	return error && error != BM_ECORRUPT ? error : BM_ENOREFERENCE;
}

int gallery_sample_template(struct gallery_store *store, struct db_txn *txn,
			    const struct gallery_info *gallery, uint64_t row, int64_t now_ms,
			    float *out, float *recognisability, uint64_t *likeness)
{
	const struct gallery_record record = catalog_record(gallery);
	struct row found;
	int error;

	if (row_read(txn, &record, row, &found) || found.facts.expires_ms <= now_ms)
		return txn->error ? txn->error : BM_ENOREFERENCE;
	*recognisability = capture_recognisability(found.facts.capture);
	error = sample_likeness(txn, gallery->id, found.facts.subject, likeness);
	return error ? error
		     : rotation_undo(store, record.set, row_generation(row), found.floats,
				     record.dim, out);
}
