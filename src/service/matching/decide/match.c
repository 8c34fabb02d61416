#include "match.h"

#include <math.h>

#include "face/pack/pack.h"
#include "store/gallery/models.h"

#include "duplicate_search.h"
#include "liveness.h"
#include "probe.h"
#include "service/matching/standing/attempts.h"
#include "service/matching/strictness/calibration.h"
#include "service/matching/strictness/populations.h"

/* The searches that target_fmr limits. A check for duplicates would only miss more by it. */
#define MATCH_FLOORED (1u << POLICY_IDENTIFY | 1u << POLICY_IDENTIFY_STORED | 1u << POLICY_WALK)
/* Those that search_fmr limits, too. */
#define MATCH_ADMITS (1u << POLICY_IDENTIFY | 1u << POLICY_WALK)

static int match_threshold(const struct pack *pack, double rate, uint64_t comparisons,
			   float *threshold)
{
	double smallest;

	return pack_threshold(pack, policy_search_fmr(rate, comparisons), threshold, &smallest)
		       ? BM_ETARGET
		       : 0;
}

int strictness_refuse(struct service_call *call, const struct strictness *how, uint64_t comparisons)
{
	const struct pack *pack = how->pack;

	return call_failf(call, BM_ETARGET, NULL,
			  "the target needs a false match rate of %.3g for each comparison, the "
			  "calibration supports %.3g; ask for a larger target or a larger "
			  "calibration",
			  policy_search_fmr(how->rate, comparisons),
			  pack->calibration[pack->calibration_len - 1].fmr);
}

struct terms terms_of_call(const struct service_call *call)
{
	return (struct terms){.service = call->service,
			      .purpose = call->purpose,
			      .uri = call->client.uri,
			      .gallery = call->request.galleries[0],
			      .frames = probe_attempts(call)};
}

int strictness_of_comparison(const struct terms *terms, const struct pack *pack,
			     uint64_t references, struct strictness *out)
{
	const struct policy_purpose *purpose = terms->purpose;
	int error;

	*out = (struct strictness){
		.pack = pack,
		.rate = purpose->target_fmr,
		.refer_rate = purpose->refer_fmr,
		.attempts = terms->frames * references,
		.each_rate = policy_search_fmr(purpose->target_fmr, references),
	};
	error = match_threshold(pack, out->rate, out->attempts, &out->threshold);
	out->refer_threshold = out->threshold;
	if (!error && out->refer_rate)
		error = match_threshold(pack, out->refer_rate, out->attempts,
					&out->refer_threshold);
	if (!error && policy_goes_by_gallery(purpose))
		populations_calibrate(terms, out);
	return error;
}

/* The threshold becomes at least that at which this purpose verifies the average subject. */
static void strictness_raise(const struct terms *terms, const struct search_size *size,
			     struct strictness *how)
{
	const struct pack *pack = how->pack;
	struct strictness least;
	float by_pack;

	if (strictness_of_comparison(
		    terms, pack, (size->references + size->subjects - 1) / size->subjects, &least))
		least.threshold = pack->calibration[pack->calibration_len - 1].score;
	by_pack = fmaxf(how->threshold - how->raised, least.threshold - least.raised);
	if (least.threshold > how->threshold) {
		how->threshold = how->refer_threshold = least.threshold;
		strcpy(how->calibration_id, least.calibration_id);
	}
	how->raised = how->threshold - by_pack;
}

/* Both floors apply, since the gallery's calibration may raise one and not reach the other. */
static void strictness_apply_floor(const struct service_call *call,
				   const struct gallery_info *galleries, size_t n,
				   const struct search_size *size, struct strictness *how)
{
	const unsigned operation = 1u << call->rpc->operation;
	struct policy_purpose searching = *call->purpose;
	struct terms terms = terms_of_call(call);

	if (!size->subjects)
		return;
	terms.gallery = n == 1 ? galleries[0].name : NULL;
	if (call->purpose->target_fmr && operation & MATCH_FLOORED)
		strictness_raise(&terms, size, how);
	if (!searching.search_fmr || !(operation & MATCH_ADMITS) || duplicate_search_is(call))
		return;
	searching.target_fmr = searching.search_fmr;
	searching.refer_fmr = 0;
	terms.purpose = &searching;
	strictness_raise(&terms, size, how);
}

void strictness_count_attempts(struct strictness *how, unsigned attempts)
{
	const struct pack *pack = how->pack;
	const float by_pack = how->threshold - how->raised;
	float stricter = pack->calibration[pack->calibration_len - 1].score;

	if (attempts <= how->attempts)
		return;
	(void)match_threshold(pack, pack_fmr(pack, by_pack) * (double)how->attempts / attempts, 1,
			      &stricter);
	how->threshold = how->refer_threshold = how->threshold + fmaxf(stricter - by_pack, 0);
	how->attempts = attempts;
}

int strictness_of_search(struct service_call *call, const struct gallery_info *galleries, size_t n,
			 struct strictness *out)
{
	const struct policy_purpose *purpose = call->purpose;
	uint64_t subjects = 0, references = 0;
	float by_pack;
	int error;

	for (size_t i = 0; i < n; i++) {
		subjects += galleries[i].subjects;
		references += galleries[i].encounters;
	}
	*out = (struct strictness){
		.pack = call_pack(call),
		.rate = purpose->target_fpir,
		.threshold = INFINITY,
		.attempts = probe_attempts(call),
		.each_rate = policy_search_fmr(purpose->target_fpir, references),
	};
	/* Beyond the pack's calibration, its last point applies to corrected scores. */
	by_pack = out->pack->calibration[out->pack->calibration_len - 1].score;
	error = match_threshold(out->pack, out->rate, references * out->attempts, &by_pack);
	if (error || policy_goes_by_gallery(purpose))
		error = calibration_of_search(call, galleries, n, out);
	else
		out->threshold = by_pack;
	out->raised = fmaxf(out->threshold - by_pack, 0);
	out->refer_threshold = out->threshold;
	if (!error)
		strictness_apply_floor(call, galleries, n,
				       &(struct search_size){subjects, references}, out);
	return error;
}

int strictness_of_named(struct service_call *call, const struct gallery_info *galleries, size_t n,
			const struct search_size *size, struct strictness *out)
{
	const struct policy_purpose *purpose = call->purpose;
	const uint64_t references = size->references;
	struct terms terms = terms_of_call(call);

	*out = (struct strictness){
		.pack = call_pack(call),
		.rate = purpose->target_fpir,
		.attempts = terms.frames * references,
		.each_rate = policy_search_fmr(purpose->target_fpir, references),
	};
	if (match_threshold(out->pack, out->rate, out->attempts, &out->threshold))
		return policy_goes_by_gallery(purpose)
			       ? strictness_of_search(call, galleries, n, out)
			       : strictness_refuse(call, out, out->attempts);
	terms.gallery = n == 1 ? galleries[0].name : NULL;
	if (policy_goes_by_gallery(purpose))
		populations_calibrate(&terms, out);
	out->attempts = terms.frames;
	out->refer_threshold = out->threshold;
	strictness_apply_floor(call, galleries, n, size, out);
	return 0;
}

static Biomatch__V1__ScoreBand match_band(const struct pack *pack, float score, float threshold)
{
	if (score >= threshold)
		return score >= pack->band_mate ? BIOMATCH__V1__SCORE_BAND__SCORE_BAND_MATE
						: BIOMATCH__V1__SCORE_BAND__SCORE_BAND_ABOVE;
	return score < pack->band_stranger ? BIOMATCH__V1__SCORE_BAND__SCORE_BAND_STRANGER
					   : BIOMATCH__V1__SCORE_BAND__SCORE_BAND_BELOW;
}

struct strictness strictness_untightened(const struct strictness *how)
{
	struct strictness out = *how;

	out.threshold -= how->tightened;
	out.raised -= how->tightened;
	out.refer_threshold = fminf(out.refer_threshold, out.threshold);
	out.tightened = 0;
	return out;
}

struct judgement match_judge(const struct strictness *how, float score, float deduction,
			     float probe, float reference)
{
	/* The corrected score has to reach the pack's threshold, not one that was raised. */
	const float beyond = fmaxf(deduction - how->raised, 0);
	/* The rule for small galleries leaves the lower end of a zone of referrals where it is. */
	const float refer_beyond =
		how->refer_rate ? fmaxf(deduction - how->raised + how->tightened, 0) : beyond;
	/* A score that would do for better pictures is referred. */
	const float margin = pack_margin(how->pack, probe, reference);
	const int unreadable =
		pack_is_unreadable(how->pack, probe) + pack_is_unreadable(how->pack, reference);
	struct judgement out = {.score = score,
				.deduction = deduction,
				.threshold = how->threshold + fmaxf(margin, beyond)};

	if (unreadable == 2)
		return match_refer(BM_EUNRECOGNISABLE);
	out.band = match_band(how->pack, score, out.threshold);
	if (score >= out.threshold) {
		out.decision = BIOMATCH__V1__DECISION__DECISION_MATCH;
	} else if (!unreadable && score < how->refer_threshold + refer_beyond) {
		out.decision = BIOMATCH__V1__DECISION__DECISION_NO_MATCH;
	} else {
		out.decision = BIOMATCH__V1__DECISION__DECISION_REFER;
		out.finding = BM_EUNCERTAIN;
	}
	return out;
}

void match_overrule(struct judgement *judged, int finding)
{
	if (!finding)
		return;
	judged->decision = BIOMATCH__V1__DECISION__DECISION_REFER;
	judged->finding = finding;
}

void match_name_shortfall(struct judgement *judged, int shortfall)
{
	if (judged->band && judged->score < judged->threshold)
		match_overrule(judged, shortfall);
}

float match_clearance(const struct strictness *how)
{
	return fmaxf(how->pack->band_mate - how->threshold, 0) / 3;
}

bool match_is_narrow(const struct strictness *how, const struct judgement *judged)
{
	return judged->decision == BIOMATCH__V1__DECISION__DECISION_MATCH &&
	       judged->score < judged->threshold + match_clearance(how);
}

struct judgement match_refer(int finding)
{
	return (struct judgement){.decision = BIOMATCH__V1__DECISION__DECISION_REFER,
				  .finding = finding};
}

int raw_score(struct service_call *call, const struct judgement *judged,
	      Biomatch__V1__RawScore **out)
{
	*out = NULL;
	if (!call->purpose->raw_scores)
		return 0;
	*out = call_message(call, &biomatch__v1__raw_score__descriptor);
	if (!*out)
		return BM_ENOMEM;
	(*out)->score = judged->score;
	(*out)->threshold = judged->threshold;
	(*out)->fmr = pack_fmr(call_pack(call), judged->score - judged->deduction);
	(*out)->deduction = judged->deduction;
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
	const struct pack *pack = how->pack ?: call_pack(call);
	const char *own = *how->calibration_id ? how->calibration_id : how->sample_id;
	const char *calibration =
		*own ? arena_strndup(&call->arena, own, strlen(own)) : pack->calibration_id;
	char *sample = arena_strndup(&call->arena, how->sample_id, strlen(how->sample_id));
	Biomatch__V1__MatchBasis *out = call_message(call, &biomatch__v1__match_basis__descriptor);

	if (!out || !calibration || !sample)
		return NULL;
	out->model = (char *)(uintptr_t)pack->model;
	out->calibration_id = (char *)(uintptr_t)calibration;
	out->sample_id = sample;
	out->small_gallery = how->is_small_gallery;
	out->target_rate = how->rate;
	out->refer_rate = how->refer_rate;
	out->compared = compared;
	out->attempts = (uint32_t)how->attempts;
	outcome->calibration_id = calibration;
	outcome->sample_id = sample;
	outcome->target_rate = how->rate;
	outcome->threshold = how->threshold;
	outcome->compared = compared;
	return out;
}

/* The answer says whether a face looks live, whatever its reason, so an attack must not try for
 * free. */
static bool match_hides_attack(const struct service_call *call)
{
	for (const struct probe *probe = call->request.probes; probe; probe = probe->next) {
		if (probe->finding && probe->liveness.result == LIVENESS_ATTACK &&
		    (probe->stale ||
		     (liveness_refuses(call, probe) && !(probe->report && probe->report->finding))))
			return true;
	}
	return false;
}

/* A referral is free unless it says that a score or a liveness was too low. */
static bool match_is_free(const struct service_call *call, const struct judgement *judged)
{
	if (judged->finding == BM_EUNCERTAIN || judged->finding == BM_EOTHERFITS)
		return false;
	return judged->band ? judged->score >= judged->threshold : !match_hides_attack(call);
}

void match_end_attempts(struct service_call *call, const struct judgement *judged)
{
	if (judged->decision == BIOMATCH__V1__DECISION__DECISION_MATCH)
		attempts_end(call, ATTEMPT_FORGOTTEN);
	else
		attempts_end(call, match_is_free(call, judged) ? ATTEMPT_RETURNED : ATTEMPT_STAYS);
}

int match_conclude(struct service_call *call, const struct judgement *judged,
		   struct outcome *outcome, Biomatch__V1__RawScore **raw)
{
	match_end_attempts(call, judged);
	outcome->verdict = decision_text(judged->decision);
	outcome->reason = judged->finding;
	if (!judged->band)
		return 0;
	outcome->threshold = judged->threshold;
	outcome->scores = call_alloc(call, MATCH_SCORES * sizeof(*outcome->scores));
	if (!outcome->scores)
		return BM_ENOMEM;
	outcome->scores[0] =
		(struct outcome_score){call->request.galleries[0], call->request.subject,
				       judged->score, judged->deduction};
	outcome->n_scores = 1;
	return raw_score(call, judged, raw);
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
