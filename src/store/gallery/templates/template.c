/*
 * Stored templates as the model gave them.
 */
#include "match/score/score.h"
#include "rotation.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/image.h"
#include "store/gallery/records/record.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/segments/row.h"

static int template_read(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			 const struct subject *subject, const struct stored_encounter *encounter,
			 float *out)
{
	const struct gallery_record record = catalog_record(gallery);
	struct row row;
	const uint64_t at = encounter_row(&record, encounter);
	int error = at ? row_read(&snapshot->txn, &record, at, &row) : BM_ENOREFERENCE;

	if (!error && memcmp(row.facts.subject, subject->pseudonym, KEYS_PSEUDONYM_LEN) != 0)
		error = BM_ECORRUPT;
	if (!error)
		error = rotation_undo(snapshot->store, record.set, row_generation(at), row.floats,
				      record.dim, out);
	/* What turning there and back has taken or added. */
	return error ? error : score_normalise(out, record.dim);
}

int gallery_template(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		     const char *subject, const char *encounter, float *out,
		     struct gallery_encounter *facts)
{
	const struct gallery_record record = catalog_record(gallery);
	const struct stored_encounter *at;
	struct subject found;
	int error = subject_read_named(snapshot, gallery->id, subject, &found);

	if (error)
		return error;
	if (!found.n)
		return BM_ENOREFERENCE;
	at = encounter_find(&found, encounter);
	if (!at)
		return BM_ENOENCOUNTER;
	encounter_load(&record, at, facts);
	return template_read(snapshot, gallery, &found, at, out);
}

/* Adds up those that are in use; how recognisable they are on average, and their number. */
static int template_sum(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			const struct subject *subject, int64_t now_ms, float *sum, float *seen,
			unsigned *n)
{
	const struct gallery_record record = catalog_record(gallery);
	_Alignas(64) float one[PACK_MAX_DIM];
	struct capture_mean mean = {0};
	int error = 0;

	*n = 0;
	memset(sum, 0, gallery->dim * sizeof(float));
	for (uint16_t i = 0; !error && i < subject->n; i++) {
		const struct stored_encounter *encounter = &subject->encounters[i];

		if (enrolment_is_inactive(encounter->enrolment) || encounter->expires_ms <= now_ms)
			continue;
		error = template_read(snapshot, gallery, subject, encounter, one);
		for (uint32_t j = 0; !error && j < gallery->dim; j++)
			sum[j] += one[j];
		capture_add(&mean, capture_recognisability(encounter_capture(&record, encounter)));
		++*n;
	}
	*seen = capture_mean(&mean);
	bytes_wipe(one, sizeof(one));
	return error;
}

static bool template_has_expired(const struct subject *subject)
{
	bool active = !subject->n;

	for (uint16_t i = 0; i < subject->n; i++)
		active = active || !enrolment_is_inactive(subject->encounters[i].enrolment);
	return active;
}

int gallery_template_fused(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			   const char *subject, int64_t now_ms, float *out, float *recognisability)
{
	struct subject found;
	unsigned n;
	int error = subject_read_named(snapshot, gallery->id, subject, &found);

	if (!error)
		error = template_sum(snapshot, gallery, &found, now_ms, out, recognisability, &n);
	if (error)
		return error;
	if (!n)
		return template_has_expired(&found) ? BM_EEXPIRED : BM_ENOREFERENCE;
	return score_normalise(out, gallery->dim);
}
