#include "morph.h"

#include <math.h>

#include "base/clock.h"
#include "neighbourhood.h"
#include "service/core/feature.h"
#include "service/matching/nodes/shared_search.h"
#include "watch/metrics/metrics.h"

/* Hits that are looked at; some may be the applicant under other ids. */
#define MORPH_HITS 16
/*
 * The hit at rank MORPH_CROWD + 1 shows whether many people resemble the remainder. The threshold
 * moves by MORPH_CROWD_FOLLOWS times that hit's distance from its usual score. The search reaches
 * MORPH_CROWD_DEPTH below the usual score.
 */
#define MORPH_CROWD         8
#define MORPH_CROWD_FOLLOWS 0.5f
#define MORPH_CROWD_DEPTH   0.05f

/* What the steps of one check share. */
struct morph_pass {
	struct service_call *call;
	struct morph_check *check;
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	struct strictness how; /* for the remainder */
	float matches;         /* the capture matches a subject from this score on */
	float usual;           /* the usual score at rank MORPH_CROWD + 1; NAN if not calibrated */
	float names;           /* and from this one on so clearly that they are the applicant */
};

/*
 * A gallery that has outgrown the calibration must not stop the kiosks. Its threshold continues the
 * slope of the last two decades. The true curve flattens, so this errs towards missing a morph.
 */
static int morph_extrapolate(const struct pack *pack, double share, double smallest, float *out)
{
	float last, before;
	double unused;

	if (pack_remainder_threshold(pack, smallest, &last, &unused) ||
	    pack_remainder_threshold(pack, 100 * smallest, &before, &unused))
		return BM_ETARGET;
	*out = last + (last - before) / 2 * (float)log10(smallest / share);
	return 0;
}

static int morph_set_thresholds(struct morph_pass *pass)
{
	struct service_call *call = pass->call;
	const struct pack *pack = call->pack;
	const struct terms terms = terms_of_call(call);
	const double bpcer = call->purpose->morphs.bpcer;
	const double each =
		fmin(policy_search_fmr(bpcer, pass->gallery.encounters), call->purpose->target_fmr);
	const double crowd = MORPH_CROWD / fmax((double)pass->gallery.encounters, 1);
	struct strictness comparison;
	double smallest;

	if (strictness_of_comparison(&terms, pack, 1, &comparison))
		return strictness_refuse(call, &comparison, comparison.attempts);
	pass->how = (struct strictness){.pack = pack, .rate = bpcer, .each_rate = each};
	if (pack_remainder_threshold(pack, each, &pass->how.threshold, &smallest) &&
	    morph_extrapolate(pack, each, smallest, &pass->how.threshold))
		return call_fail(call, BM_ETARGET, NULL, NULL);
	if (!pack->remainders.n || crowd > pack->remainders.points[0].fmr ||
	    pack_remainder_threshold(pack, crowd, &pass->usual, &smallest))
		pass->usual = NAN;
	if (pack_threshold(pack, each, &pass->names, &smallest))
		pass->names = pack->calibration[pack->calibration_len - 1].score;
	pass->matches = comparison.threshold;
	pass->names = fmaxf(pass->names, pass->matches + match_clearance(&comparison));
	return 0;
}

/* search has its probe, threshold and limits. */
static void morph_scan(const struct morph_pass *pass, struct gallery_search *search)
{
	struct service_call *call = pass->call;
	const struct gallery_crew crew = {search_share, call->service->scan};

	search->dim = pass->gallery.dim;
	search->now_ms = clock_earliest_ms();
	search->fast = call->purpose->fast_search;
	search->stop = call_should_stop;
	search->stop_ctx = call;
	search->arena = &call->arena;
	/* Other nodes search by the pack's score alone. */
	if (search->by_cosine || !shared_search_identify(call->service, pass->snapshot,
							 &pass->gallery, &search, 1, &crew))
		gallery_identify(pass->snapshot, &pass->gallery, &search, 1, &crew);
}

/* Whether a subject is enrolled with a face that the capture does not match. */
static int morph_is_other(const struct morph_pass *pass, const char *subject, bool *out)
{
	const struct probe *capture = pass->check->capture;
	const struct gallery_references all = {.max = GALLERY_MAX_REFERENCES,
					       .recognisability = capture->recognisability};
	struct gallery_candidate best;
	uint64_t compared;
	int error = gallery_verify(pass->snapshot, &pass->gallery, subject, &all,
				   capture->embedding, clock_earliest_ms(), &best, &compared);

	*out = !error && best.score < pass->matches;
	bytes_wipe(&best, sizeof(best));
	return error == BM_ENOREFERENCE || error == BM_EEXPIRED ? 0 : error;
}

/*
 * The applicant is the subject that the call names in this gallery, unless that has another face: a
 * morph may be brought under the partner's id. Otherwise it is whoever clearly has the face of the
 * capture. Once that face is found, a narrow match is no longer taken for it, because partners are
 * chosen to look alike.
 */
static int morph_find_applicant(struct morph_pass *pass)
{
	const struct call_request *request = &pass->call->request;
	struct morph_check *check = pass->check;
	struct gallery_search search = {.probe = check->capture->embedding,
					.recognisability = check->capture->recognisability,
					.threshold = pass->names,
					.max_candidates = 1};
	bool is_other = true;
	int error = 0;

	morph_scan(pass, &search);
	if (search.error)
		return search.error;
	if (search.result.n) {
		check->applicant = search.result.candidates[0].subject;
		pass->matches = pass->names;
	}
	if (request->subject && !strcmp(request->galleries[0], pass->gallery.name))
		error = morph_is_other(pass, request->subject, &is_other);
	if (!is_other)
		check->applicant = request->subject;
	return error;
}

/*
 * Some remainders resemble many people of the gallery, and others few. The gallery's sample shows
 * which, also if its people are more alike than those of the pack's calibration. Neither crowds nor
 * neighbours then lower the scores: they would correct the same twice, and hide the partner, who is
 * chosen from the applicant's own group.
 */
static void morph_adapt(struct morph_pass *pass, struct gallery_search *search)
{
	const struct terms terms = terms_of_call(pass->call);
	const struct pack *pack = pass->how.pack;
	struct neighbourhoods samples;
	float mean, deviation;

	neighbourhoods_open(&samples, &terms, pass->gallery.name, &pass->how);
	search->by_cosine =
		samples.n && neighbours_spread(&samples.of[0]->sample, search->probe,
					       samples.of[0]->sample.alike, &mean, &deviation);
	neighbourhoods_close(&samples);
	if (search->by_cosine) {
		pass->how.threshold =
			pack_remainder_adapt(pack, pass->how.threshold, mean, deviation);
		pass->usual = pack_remainder_adapt(pack, pass->usual, mean, deviation);
	}
	search->threshold = fminf(pass->how.threshold, pass->usual - MORPH_CROWD_DEPTH);
}

/* Returns the score that a partner has to reach, given the hits of the search. */
static float morph_threshold(const struct morph_pass *pass, const struct gallery_search *search)
{
	const struct gallery_result *hits = &search->result;
	const float crowd =
		hits->n > MORPH_CROWD ? hits->candidates[MORPH_CROWD].score : search->threshold;

	return pass->how.threshold +
	       (isnan(pass->usual) ? 0 : MORPH_CROWD_FOLLOWS * (crowd - pass->usual));
}

static int morph_find_partner(struct morph_pass *pass)
{
	struct morph_check *check = pass->check;
	float remainder[PACK_MAX_DIM];
	struct gallery_search search = {.probe = remainder,
					.recognisability = check->photograph->recognisability,
					.other_than = check->applicant,
					.max_candidates = MORPH_HITS};
	int error;

	pack_remainder(pass->how.pack, check->photograph->embedding, check->capture->embedding,
		       remainder);
	morph_adapt(pass, &search);
	morph_scan(pass, &search);
	error = search.error;
	bytes_wipe(remainder, sizeof(remainder));
	/* A hit whom the capture matches, too, is the applicant under that id. */
	for (size_t i = 0; !error && !check->partner && i < search.result.n; i++) {
		struct gallery_candidate *hit = &search.result.candidates[i];
		const float margin =
			pack_margin(pass->how.pack, search.recognisability, hit->recognisability);
		bool is_other = false;

		if (hit->score >= morph_threshold(pass, &search) + margin)
			error = morph_is_other(pass, hit->subject, &is_other);
		if (is_other)
			check->partner = hit;
	}
	return error;
}

/* A gallery that does not exist has no partner. It is counted, so that an alert reports it. */
static int morph_search(struct service_call *call, struct gallery_snapshot *snapshot, void *check)
{
	struct morph_pass pass = {.call = call, .check = check, .snapshot = snapshot};
	int error =
		find_gallery(call, snapshot, call->purpose->morphs.gallery, NULL, &pass.gallery);

	if (call->search == &pass.check->search)
		call->search = NULL;
	/* Admission may have found a face unreadable since this search was planned. */
	if (pass.check->capture->finding || pass.check->photograph->finding)
		return 0;
	if (error == BM_ENOGALLERY) {
		call->error = (struct wire_error){0};
		return 0;
	}
	pass.check->has_gallery = true;
	if (!error)
		error = morph_set_thresholds(&pass);
	if (!error)
		error = morph_find_applicant(&pass);
	return error ? error : morph_find_partner(&pass);
}

void morph_plan(struct service_call *call, struct morph_check *check, const struct probe *capture,
		const struct probe *photograph)
{
	if (!call->purpose->morphs.gallery || capture->finding || photograph->finding)
		return;
	check->capture = capture;
	check->photograph = photograph;
	if (!call->search)
		call->search = &check->search;
	call->search->further = morph_search;
	call->search->further_ctx = check;
}

void morph_judge(struct service_call *call, struct morph_check *check, struct judgement *judged)
{
	const char *result = check->partner ? "SUSPECTED" : "CLEAR";

	if (!check->capture || (judged->decision != BIOMATCH__V1__DECISION__DECISION_MATCH &&
				judged->finding != BM_EUNCERTAIN))
		return;
	metrics_add(
		call->service->options.metrics, METRICS_MORPH_CHECKS,
		(const char *[]){call->purpose->name, check->has_gallery ? result : "NO_GALLERY"},
		1);
	if (check->partner || judged->finding)
		morph_doubt(check, judged);
}

void morph_doubt(struct morph_check *check, struct judgement *judged)
{
	check->refers = true;
	judged->decision = BIOMATCH__V1__DECISION__DECISION_REFER;
	judged->finding = BM_EUNCERTAIN;
	judged->band = BIOMATCH__V1__SCORE_BAND__SCORE_BAND_BELOW;
}

int morph_refer(struct service_call *call, const struct morph_check *check, struct outcome *outcome,
		char **case_id)
{
	const char *gallery = call->purpose->morphs.gallery;
	const struct gallery_candidate *found = check->partner;
	Biomatch__V1__Candidate partner = BIOMATCH__V1__CANDIDATE__INIT, *partners = &partner;
	const struct referral referral = {
		.kind = POLICY_CASE_UNCERTAIN,
		.reason = found ? BM_EMORPH : BM_EUNCERTAIN,
		.probe = check->capture,
		.photograph = check->photograph,
		.gallery = gallery,
		.subject = check->applicant ? check->applicant : "",
		.candidates = &partners,
		.n_candidates = found != NULL,
		.case_id = case_id,
	};

	if (found) {
		partner.subject_id = (char *)(uintptr_t)found->subject;
		outcome->reason = BM_EMORPH;
		outcome->scores[outcome->n_scores++] = (struct outcome_score){
			gallery, found->subject, found->score, found->deduction};
	}
	return check->has_gallery && !**case_id
		       ? FEATURES_ASK(call->service, call_refers, call, &referral)
		       : 0;
}
