#include "match.h"

#include "face/pack/pack.h"
#include "store/gallery/models.h"

#include "probe.h"
#include "service/strictness/calibration.h"

static int match_threshold(struct service_call *call, double fmr, float *threshold)
{
	double smallest;

	if (!pack_threshold(call_pack(call), fmr, threshold, &smallest))
		return 0;
	return call_failf(call, BM_ETARGET, NULL,
			  "the target needs a false match rate of %.3g for each comparison, the "
			  "calibration supports %.3g; ask for a larger target or a larger "
			  "calibration",
			  fmr, smallest);
}

_Static_assert(POLICY_MAX_REFERENCES <= GALLERY_MAX_REFERENCES, "what a policy may ask for");

struct gallery_references references_of_purpose(const struct policy_purpose *purpose)
{
	return (struct gallery_references){
		.types = purpose->reference_types,
		.n_types = purpose->n_reference_types,
		.max = purpose->max_references,
		.fused = purpose->fuse_references,
	};
}

int strictness_of_comparison(struct service_call *call, uint64_t references, struct strictness *out)
{
	int error;

	out->rate = call->purpose->target_fmr;
	out->refer_rate = call->purpose->refer_fmr;
	out->references = references;
	out->attempts = probe_attempts(call) * references;
	out->each_rate = policy_search_fmr(out->rate, references);
	out->calibration_id = NULL;
	error = match_threshold(call, policy_search_fmr(out->rate, out->attempts), &out->threshold);
	out->refer_threshold = out->threshold;
	if (!error && out->refer_rate)
		error = match_threshold(call, policy_search_fmr(out->refer_rate, out->attempts),
					&out->refer_threshold);
	return error;
}

/* By what was measured on each gallery: with the strictest threshold all hold their part. */
static int strictness_of_galleries(struct service_call *call, const struct gallery_info *galleries,
				   size_t n, struct strictness *out)
{
	const double each = out->rate / (double)(n * out->attempts);
	struct calibration one;
	int error = 0;

	for (size_t i = 0; !error && i < n; i++) {
		error = calibration_of_gallery(call, &galleries[i], each, &one);
		if (error || (i && one.threshold <= out->threshold))
			continue;
		out->threshold = one.threshold;
		out->calibration_id = one.id;
	}
	return error;
}

int strictness_of_search(struct service_call *call, const struct gallery_info *galleries, size_t n,
			 struct strictness *out)
{
	uint64_t references = 0;
	int error;

	for (size_t i = 0; i < n; i++)
		references += galleries[i].encounters;
	out->rate = call->purpose->target_fpir;
	out->refer_rate = 0;
	out->references = n;
	out->attempts = probe_attempts(call);
	out->each_rate = policy_search_fmr(out->rate, references);
	out->calibration_id = NULL;
	error = call->purpose->calibration == POLICY_CALIBRATION_PACK
			? match_threshold(call,
					  policy_search_fmr(out->rate, references * out->attempts),
					  &out->threshold)
			: strictness_of_galleries(call, galleries, n, out);
	out->refer_threshold = out->threshold;
	return error;
}

/* A score that would do for better pictures is referred. */
struct strictness strictness_of_pair(const struct service_call *call, struct strictness how,
				     float probe, float reference)
{
	how.threshold += pack_margin(call_pack(call), probe, reference);
	return how;
}

Biomatch__V1__Decision decide_score(const struct strictness *how, float score, int *finding)
{
	*finding = 0;
	if (score >= how->threshold)
		return BIOMATCH__V1__DECISION__DECISION_MATCH;
	if (score < how->refer_threshold)
		return BIOMATCH__V1__DECISION__DECISION_NO_MATCH;
	*finding = BM_EUNCERTAIN;
	return BIOMATCH__V1__DECISION__DECISION_REFER;
}

Biomatch__V1__ScoreBand score_band(const struct service_call *call, const struct strictness *how,
				   float score)
{
	const struct pack *pack = call_pack(call);

	if (score >= how->threshold)
		return score >= pack->band_mate ? BIOMATCH__V1__SCORE_BAND__SCORE_BAND_MATE
						: BIOMATCH__V1__SCORE_BAND__SCORE_BAND_ABOVE;
	return score < pack->band_stranger ? BIOMATCH__V1__SCORE_BAND__SCORE_BAND_STRANGER
					   : BIOMATCH__V1__SCORE_BAND__SCORE_BAND_BELOW;
}

int raw_score(struct service_call *call, const struct strictness *how, float score,
	      Biomatch__V1__RawScore **out)
{
	*out = NULL;
	if (!call->purpose->raw_scores)
		return 0;
	*out = call_message(call, &biomatch__v1__raw_score__descriptor);
	if (!*out)
		return BM_ENOMEM;
	(*out)->score = score;
	(*out)->threshold = how->threshold;
	(*out)->fmr = pack_fmr(call_pack(call), score);
	return 0;
}

const char *decision_text(Biomatch__V1__Decision decision)
{
	switch (decision) {
	case BIOMATCH__V1__DECISION__DECISION_MATCH:
		return "MATCH";
	case BIOMATCH__V1__DECISION__DECISION_NO_MATCH:
		return "NO_MATCH";
	default:
		return "REFER";
	}
}

Biomatch__V1__MatchBasis *match_basis(struct service_call *call, const struct strictness *how,
				      uint64_t compared, struct outcome *outcome)
{
	const struct pack *pack = call_pack(call);
	const char *calibration = how->calibration_id ? how->calibration_id : pack->calibration_id;
	Biomatch__V1__MatchBasis *out = call_message(call, &biomatch__v1__match_basis__descriptor);

	if (!out)
		return NULL;
	out->model = (char *)(uintptr_t)pack->model;
	out->calibration_id = (char *)(uintptr_t)calibration;
	out->target_rate = how->rate;
	out->refer_rate = how->refer_rate;
	out->compared = compared;
	out->attempts = (uint32_t)how->attempts;
	outcome->calibration_id = calibration;
	outcome->target_rate = how->rate;
	outcome->threshold = how->threshold;
	outcome->compared = compared;
	return out;
}

int match_note_score(struct service_call *call, const char *gallery, const char *subject,
		     float score, struct outcome *outcome)
{
	outcome->scores = call_alloc(call, sizeof(*outcome->scores));
	if (!outcome->scores)
		return BM_ENOMEM;
	outcome->scores[0] = (struct outcome_score){gallery, subject, score};
	outcome->n_scores = 1;
	return 0;
}

const char *model_of_gallery(const struct service_call *call, const struct gallery_info *gallery)
{
	const struct pack *pack = call->pack;

	return models_fit(pack, gallery) ? pack->model : gallery->model;
}

int find_gallery(struct service_call *call, struct gallery_snapshot *snapshot, const char *name,
		 const char *field, struct gallery_info *out)
{
	const struct pack *pack = call->pack;
	int error = gallery_find(snapshot, name, out);

	if (error)
		return call_fail(call, error, error == BM_ENOGALLERY ? field : NULL, NULL);
	if (models_fit(pack, out))
		return 0;
	return call_failf(call, BM_EMODEL, field,
			  "the gallery holds templates of model %.64s%s, the service runs %s",
			  out->model, strcmp(out->model, pack->model) ? "" : " from other files",
			  pack->model);
}
