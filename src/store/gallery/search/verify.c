/*
 * One probe against the references of one subject.
 */
#include <math.h>

#include "match/score/score.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/record.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/templates/rotation.h"

/* The references that are compared, the newest capture first. */
struct chosen {
	const struct stored_encounter *encounters[GALLERY_MAX_REFERENCES];
	unsigned n;
	bool expired; /* some would have been, had their time not been over */
};

/* A probe as it meets them, and what came of it so far. */
struct meeting {
	struct gallery_snapshot *snapshot;
	struct gallery_record record;
	const struct subject *subject;
	const float *probe;
	float recognisability; /* of the probe */
	unsigned generation;   /* of the rotation that rotated was made by */
	struct turned turned;
	_Alignas(64) float rotated[PACK_MAX_DIM];
	_Alignas(64) float sum[PACK_MAX_DIM]; /* of the references under that rotation */
};

static bool counts(const struct gallery_references *references,
		   const struct stored_encounter *encounter)
{
	char type[GALLERY_TYPE_MAX + 1], id[GALLERY_ENCOUNTER_MAX + 1];

	text_load(id, encounter->id, GALLERY_ENCOUNTER_MAX);
	if ((enrolment_is_inactive(encounter->enrolment) && !references->set_aside) ||
	    (references->except && !strcmp(id, references->except)))
		return false;
	text_load(type, encounter->type, GALLERY_TYPE_MAX);
	for (size_t i = 0; i < references->n_types; i++) {
		if (!strcmp(type, references->types[i]))
			return true;
	}
	return !references->n_types;
}

/* Of two captures of one moment, the one that was enrolled later comes first. */
static void verify_choose(struct chosen *chosen, unsigned max,
			  const struct stored_encounter *encounter)
{
	unsigned at = chosen->n;

	while (at &&
	       capture_ms(chosen->encounters[at - 1]->capture) <= capture_ms(encounter->capture))
		at--;
	if (at == max)
		return;
	if (chosen->n < max)
		chosen->n++;
	memmove(&chosen->encounters[at + 1], &chosen->encounters[at],
		(chosen->n - at - 1) * sizeof(chosen->encounters[0]));
	chosen->encounters[at] = encounter;
}

static void verify_name(struct gallery_candidate *candidate,
			const struct stored_encounter *encounter)
{
	candidate->captured_ms = capture_ms(encounter->capture);
	text_load(candidate->encounter, encounter->id, GALLERY_ENCOUNTER_MAX);
}

/* Leaves out those captured before a time. If that is all of them, newest names the latest. */
static int verify_drop_older(struct chosen *chosen, int64_t from_ms,
			     struct gallery_candidate *newest)
{
	while (chosen->n && capture_ms(chosen->encounters[chosen->n - 1]->capture) < from_ms)
		chosen->n--;
	if (chosen->n)
		return 0;
	verify_name(newest, chosen->encounters[0]);
	return BM_ETOOOLD;
}

static int verify_choose_all(const struct gallery_record *gallery, const struct subject *subject,
			     const struct gallery_references *references, int64_t now_ms,
			     struct chosen *chosen, struct gallery_candidate *newest)
{
	assert(references->max && references->max <= GALLERY_MAX_REFERENCES);
	*chosen = (struct chosen){.expired = !subject->n};
	for (uint16_t i = 0; i < subject->n; i++) {
		const struct stored_encounter *encounter = &subject->encounters[i];

		if (!counts(references, encounter))
			continue;
		if (encounter->expires_ms > now_ms)
			verify_choose(chosen, references->max, encounter);
		else
			chosen->expired = true;
	}
	if (!chosen->n)
		return chosen->expired ? BM_EEXPIRED : BM_ENOREFERENCE;
	if (references->max_age_ms &&
	    verify_drop_older(chosen, now_ms - references->max_age_ms, newest))
		return BM_ETOOOLD;
	/* An older one must not stand in for one that a second model has no template of. */
	for (unsigned i = 0; i < chosen->n; i++) {
		if (!encounter_row(gallery, chosen->encounters[i]))
			return BM_ENOREFERENCE;
	}
	return 0;
}

static int verify_turn_probe(struct meeting *meeting, unsigned generation)
{
	struct gallery_store *store = meeting->snapshot->store;
	const uint32_t set = meeting->record.set;
	int error;

	if (meeting->turned.pack && generation == meeting->generation)
		return 0;
	meeting->generation = generation;
	error = rotation_apply(store, set, generation, meeting->probe, meeting->record.dim,
			       meeting->rotated);
	return error ? error
		     : turned_init(store, set, generation,
				   catalog_pack(store, meeting->record.digest), meeting->rotated,
				   &meeting->turned);
}

/* What was added up under another rotation comes along to that of the row. */
static int verify_turn_sum(struct meeting *meeting, unsigned generation)
{
	size_t dim = meeting->record.dim;
	float before[PACK_MAX_DIM];
	int error;

	if (generation == meeting->generation)
		return 0;
	memcpy(before, meeting->sum, dim * sizeof(float));
	error = rotation_turn(meeting->snapshot->store, meeting->record.set, meeting->generation,
			      generation, before, 1, dim, meeting->sum);
	bytes_wipe(before, dim * sizeof(float));
	return error;
}

static float meet_row(const struct meeting *meeting, const float *row, float recognisability)
{
	return turned_score(
		&meeting->turned, row, score_dot(row, meeting->rotated, meeting->record.dim),
		pack_margin(meeting->turned.pack, meeting->recognisability, recognisability));
}

static int meet(struct meeting *meeting, const struct stored_encounter *encounter,
		float recognisability, float *score)
{
	const uint64_t at = encounter_row(&meeting->record, encounter);
	unsigned generation = row_generation(at);
	size_t dim = meeting->record.dim;
	struct row row;
	int error = row_read(&meeting->snapshot->txn, &meeting->record, at, &row);

	if (!error && memcmp(row.facts.subject, meeting->subject->pseudonym, KEYS_PSEUDONYM_LEN))
		error = BM_ECORRUPT;
	if (!error)
		error = verify_turn_sum(meeting, generation);
	if (!error)
		error = verify_turn_probe(meeting, generation);
	if (error)
		return error;
	for (size_t i = 0; i < dim; i++)
		meeting->sum[i] += row.floats[i];
	*score = meet_row(meeting, row.floats, recognisability);
	return 0;
}

/* With r the references and q the probe: that of q and sum(r) / |sum(r)|. */
static float fused_score(struct meeting *meeting, float recognisability)
{
	size_t dim = meeting->record.dim;
	float length = sqrtf(score_dot(meeting->sum, meeting->sum, dim));

	if (!(length > 0))
		return 0;
	for (size_t i = 0; i < dim; i++)
		meeting->sum[i] /= length;
	return meet_row(meeting, meeting->sum, recognisability);
}

static int meet_all(struct meeting *meeting, const struct chosen *chosen, bool fused,
		    struct gallery_candidate *best)
{
	struct capture_mean mean = {0};
	float most = -INFINITY;

	for (unsigned i = 0; i < chosen->n; i++) {
		float recognisability = capture_recognisability(
			encounter_capture(&meeting->record, chosen->encounters[i]));
		float score, worth;
		int error = meet(meeting, chosen->encounters[i], recognisability, &score);

		if (error)
			return error;
		capture_add(&mean, recognisability);
		/* A poor reference must not hide a good one that would match. */
		worth = score - pack_margin(meeting->turned.pack, meeting->recognisability,
					    recognisability);
		if (!i || worth > most) {
			most = worth;
			best->score = score;
			best->recognisability = recognisability;
			best->row = encounter_row(&meeting->record, chosen->encounters[i]);
			verify_name(best, chosen->encounters[i]);
		}
	}
	if (fused) {
		best->recognisability = capture_mean(&mean);
		best->score = fused_score(meeting, best->recognisability);
	}
	return 0;
}

/* The template that has the score: the best reference, or all of them fused. */
static int verify_turn_back(struct meeting *meeting, bool fused, uint64_t best, float *out)
{
	struct gallery_snapshot *snapshot = meeting->snapshot;
	const struct gallery_record *record = &meeting->record;
	struct row row;
	int error;

	if (fused)
		return rotation_undo(snapshot->store, record->set, meeting->generation,
				     meeting->sum, record->dim, out);
	error = row_read(&snapshot->txn, record, best, &row);
	return error ? error
		     : rotation_undo(snapshot->store, record->set, row_generation(best), row.floats,
				     record->dim, out);
}

int gallery_verify(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		   const char *subject, const struct gallery_references *references,
		   const float *probe, int64_t now_ms, struct gallery_candidate *best,
		   uint64_t *compared)
{
	struct meeting meeting = {
		.snapshot = snapshot,
		.record = catalog_record(gallery),
		.probe = probe,
		.recognisability = references->recognisability,
		.generation = row_generation(gallery->next_row),
	};
	struct subject found;
	struct chosen chosen = {0};
	int error = catalog_fits(snapshot->store, &meeting.record, gallery->dim);

	*compared = 0;
	if (!error)
		error = subject_read_named(snapshot, gallery->id, subject, &found);
	if (!error)
		error = verify_choose_all(&meeting.record, &found, references, now_ms, &chosen,
					  best);
	if (!error)
		error = verify_turn_probe(&meeting, meeting.generation);
	meeting.subject = &found;
	if (!error)
		error = meet_all(&meeting, &chosen, references->fused, best);
	if (!error && references->template)
		error = verify_turn_back(&meeting, references->fused, best->row,
					 references->template);
	if (!error || error == BM_ETOOOLD) {
		*compared = chosen.n;
		best->deduction = 0;
		strcpy(best->subject, subject);
	}
	bytes_wipe(meeting.rotated, sizeof(meeting.rotated));
	bytes_wipe(&meeting.turned, sizeof(meeting.turned));
	bytes_wipe(meeting.sum, sizeof(meeting.sum));
	return error;
}
