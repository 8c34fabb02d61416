#include "populations.h"

#include <math.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "calibration.h"
#include "saved_survey.h"

/* After so long, a start leaves the remaining galleries to the thread. */
#define POPULATIONS_START_NS (2 * CLOCK_NS_PER_SEC)
/* Those that compare, and those that may search among named subjects. */
#define POPULATIONS_RAISED                                                                         \
	(1u << POLICY_VERIFY | 1u << POLICY_COMPARE | 1u << POLICY_VERIFY_DOCUMENT |               \
	 1u << POLICY_IDENTIFY | 1u << POLICY_IDENTIFY_STORED | 1u << POLICY_WALK)

/* Whether the policy needs a population's survey, and whether a start waits for it in any case. */
enum need { NEED_NONE, NEED_SOON, NEED_AT_START };

/* Whether a gallery raises a purpose's thresholds. One that names no galleries goes by all. */
static bool populations_raise(const struct policy_purpose *purpose, const char *gallery)
{
	return policy_goes_by_gallery(purpose) && purpose->operations & POPULATIONS_RAISED &&
	       (!purpose->n_galleries || policy_has_gallery(purpose, gallery));
}

/* A gallery is surveyed for `neighbours: off`, too: the operator sees what that costs. */
static enum need populations_need_of(const struct population *one,
				     const struct policy_purpose *purpose)
{
	if (one->kind != POPULATION_SEEN && populations_raise(purpose, one->gallery.name))
		return NEED_AT_START;
	if (one->kind == POPULATION_GALLERY && purpose->morphs.gallery &&
	    !strcmp(purpose->morphs.gallery, one->gallery.name))
		return NEED_SOON;
	if (one->kind == POPULATION_CLASS ||
	    (one->kind == POPULATION_SEEN && purpose->without_neighbours))
		return NEED_NONE;
	return population_concerns(one, purpose) ? NEED_SOON : NEED_NONE;
}

static enum need populations_need(struct service *service, const struct population *one)
{
	struct policy_ref *policy = service_ref_policy(service);
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(policy->policy, &n);
	enum need most = NEED_NONE;

	for (size_t i = 0; i < n; i++) {
		const enum need need = populations_need_of(one, &purposes[i]);

		most = need > most ? need : most;
	}
	policy_unref(policy);
	return most;
}

/* Under the lock. Adds it if it is new; NULL when memory is out. */
static struct population *populations_find(struct populations *all, enum population_kind kind,
					   const char *name, const struct pack *pack,
					   const struct gallery_info *gallery)
{
	struct population *one = all->first;

	while (one && (one->kind != kind || one->pack != pack || strcmp(one->name, name) != 0 ||
		       (gallery && !population_is_of(one, gallery))))
		one = one->next;
	if (one)
		return one;
	one = population_new(kind, name, pack, gallery);
	if (one) {
		one->next = all->first;
		all->first = one;
	}
	return one;
}

static void populations_remove(struct populations *all, struct population *one)
{
	struct population **at = &all->first;

	pthread_mutex_lock(&all->lock);
	while (*at != one)
		at = &(*at)->next;
	*at = one->next;
	pthread_mutex_unlock(&all->lock);
	population_free(one);
}

void populations_note(struct service_call *call, const struct claim *claim)
{
	struct populations *all = call->service->populations;
	struct policy_endpoint endpoint;
	struct population *one;

	if (!claim_matched(claim) || claim->gallery.is_staged ||
	    !populations_raise(call->purpose, claim->gallery.name) ||
	    policy_endpoint_parse(call->client.uri, &endpoint))
		return;
	pthread_mutex_lock(&all->lock);
	one = populations_find(all, POPULATION_CLASS, endpoint.class, claim->view.pack,
			       &claim->gallery);
	if (one) {
		uint64_t *place =
			&one->places[bytes_checksum(claim->subject, strlen(claim->subject)) %
				     SURVEY_MAX];

		one->newcomers += *place != claim->best.row + 1;
		*place = claim->best.row + 1;
	}
	pthread_mutex_unlock(&all->lock);
}

void populations_see(struct service_call *call, const struct probe *reference)
{
	struct populations *all = call->service->populations;
	const struct policy_purpose *purpose = call->purpose;
	struct population *one;

	if (purpose->n_galleries || purpose->without_neighbours)
		return;
	pthread_mutex_lock(&all->lock);
	one = populations_find(all, POPULATION_SEEN, purpose->name, call->pack, NULL);
	if (one)
		seen_add(one->seen, reference->embedding, reference->recognisability,
			 clock_wall_ms());
	pthread_mutex_unlock(&all->lock);
}

/* Adds a gallery by one of its models, if a purpose needs it. */
static int populations_add_gallery(struct populations *all, struct gallery_snapshot *snapshot,
				   const struct gallery_info *gallery, const struct pack *pack)
{
	struct population wish = {.kind = POPULATION_GALLERY};
	int error;

	if (!pack || match_templates_of(pack, snapshot, gallery, &wish.gallery) ||
	    !populations_need(all->service, &wish))
		return 0;
	pthread_mutex_lock(&all->lock);
	error = populations_find(all, wish.kind, "", pack, &wish.gallery) ? 0 : BM_ENOMEM;
	pthread_mutex_unlock(&all->lock);
	return error;
}

static int populations_add_galleries(struct populations *all)
{
	const struct service_options *options = &all->service->options;
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery = {0};
	size_t n = 1;
	int error = gallery_snapshot_open(options->store, &snapshot);

	if (error)
		return error;
	while (!error && n) {
		error = gallery_list(snapshot, gallery.name, &gallery, 1, &n);
		if (!error && n)
			error = populations_add_gallery(all, snapshot, &gallery, options->pack);
		if (!error && n)
			error = populations_add_gallery(all, snapshot, &gallery, options->staged);
	}
	gallery_snapshot_close(snapshot);
	return error;
}

static struct population *populations_first(struct populations *all)
{
	struct population *one;

	pthread_mutex_lock(&all->lock);
	one = all->first;
	pthread_mutex_unlock(&all->lock);
	return one;
}

/* Surveys a population, or removes it. A survey that fails leaves the last one in force. */
static int populations_refresh(struct populations *all, struct population *one, int64_t until_ns)
{
	const enum need need = populations_need(all->service, one);
	int error = need ? 0 : BM_ENOGALLERY;

	if (need == NEED_AT_START || (need && clock_monotonic_ns() < until_ns))
		error = population_refresh(all, one);
	if (error == BM_ENOGALLERY) {
		populations_remove(all, one);
		return 0;
	}
	if (error)
		log_warning("strangers_not_measured", "reason=%s", bm_error_reason(error));
	return error;
}

static int populations_step(struct job_step *step)
{
	struct populations *all = ((struct service *)step->ctx)->populations;
	const int unlisted = populations_add_galleries(all);
	struct population *next;

	for (struct population *one = populations_first(all); one && !atomic_load(step->stop);
	     one = next) {
		int error = 0;

		next = one->next;
		if (job_enter(step, one->gallery.name))
			error = populations_refresh(all, one, CLOCK_FOREVER);
		if (error)
			return error;
	}
	return job_enter(step, "") ? unlisted : 0;
}

const struct job populations_job = {
	.name = "survey", .place = JOB_THREAD, .step = populations_step};

/* The job repeats the surveys that fail here. */
static void populations_start(struct populations *all)
{
	const int64_t until_ns = clock_monotonic_ns() + POPULATIONS_START_NS;
	struct population *next;

	for (struct population *one = all->first; one; one = next) {
		next = one->next;
		(void)populations_refresh(all, one, until_ns);
	}
}

int populations_open(struct service *service)
{
	struct populations *all = service->populations = calloc(1, sizeof(*all));

	if (!all)
		return BM_ENOMEM;
	all->service = service;
	pthread_mutex_init(&all->lock, NULL);
	if (!populations_add_galleries(all)) {
		for (struct population *one = all->first; one; one = one->next)
			population_resume(all, one);
	}
	populations_start(all);
	return 0;
}

void populations_close(struct service *service)
{
	struct populations *all = service->populations;

	if (!all)
		return;
	jobs_flush(service->jobs, &saved_survey_job);
	while (all->first)
		populations_remove(all, all->first);
	pthread_mutex_destroy(&all->lock);
	free(all);
}

void populations_find_neighbourhoods(const struct terms *terms, const char *gallery,
				     struct neighbourhoods *out)
{
	struct populations *all = terms->service->populations;

	pthread_mutex_lock(&all->lock);
	for (const struct population *one = all->first; one; one = one->next) {
		if (one->neighbourhood && one->pack == out->pack &&
		    (gallery ? !strcmp(gallery, one->gallery.name)
			     : population_concerns(one, terms->purpose)))
			neighbourhoods_add(out, one->neighbourhood);
	}
	pthread_mutex_unlock(&all->lock);
}

static bool population_applies(const struct population *one, const struct terms *terms,
			       const char *class, const struct pack *pack)
{
	if (one->kind == POPULATION_SEEN || !one->survey.n_points || one->pack != pack ||
	    (*one->name && strcmp(one->name, class)))
		return false;
	return terms->gallery ? !strcmp(terms->gallery, one->gallery.name)
			      : populations_raise(terms->purpose, one->gallery.name);
}

void populations_calibrate(const struct terms *terms, struct strictness *how)
{
	struct populations *all = terms->service->populations;
	const double fmr = policy_search_fmr(how->rate, how->attempts);
	const double refer_fmr =
		how->refer_rate ? policy_search_fmr(how->refer_rate, how->attempts) : fmr;
	const struct population *strictest = NULL;
	struct policy_endpoint endpoint;

	if (!terms->uri || policy_endpoint_parse(terms->uri, &endpoint))
		return;
	pthread_mutex_lock(&all->lock);
	for (const struct population *one = all->first; one; one = one->next) {
		if (population_applies(one, terms, endpoint.class, how->pack) &&
		    (!strictest ||
		     survey_raise(&one->survey, fmr) >= survey_raise(&strictest->survey, fmr)))
			strictest = one;
	}
	if (strictest) {
		how->raised = survey_raise(&strictest->survey, fmr);
		how->threshold += how->raised;
		how->refer_threshold =
			fminf(how->refer_threshold + survey_raise(&strictest->survey, refer_fmr),
			      how->threshold);
		calibration_name(strictest->gallery.name, strictest->name,
				 strictest->survey.measured_ms, how->calibration_id);
	}
	pthread_mutex_unlock(&all->lock);
}
