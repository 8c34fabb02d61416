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

/* Under the lock. Adds it if it is new, and has the next step look at it; NULL when memory is out.
 */
static struct population *populations_find(struct populations *all, enum population_kind kind,
					   const char *name, const struct pack *pack,
					   const struct gallery_info *gallery)
{
	const size_t bucket = changed_bucket(gallery ? gallery->name : "");
	struct population *one = all->buckets[bucket];

	all->is_due[bucket] = true;
	while (one && (one->kind != kind || one->pack != pack || strcmp(one->name, name) != 0 ||
		       (gallery && !population_is_of(one, gallery))))
		one = one->next_in_bucket;
	if (one)
		return one;
	one = population_new(kind, name, pack, gallery);
	if (one) {
		one->next = all->first;
		if (one->next)
			one->next->link = &one->next;
		one->link = &all->first;
		one->next_in_bucket = all->buckets[bucket];
		all->first = all->buckets[bucket] = one;
	}
	return one;
}

static void populations_remove(struct populations *all, struct population *one)
{
	struct population **at = &all->buckets[changed_bucket(one->gallery.name)];

	pthread_mutex_lock(&all->lock);
	while (*at != one)
		at = &(*at)->next_in_bucket;
	*at = one->next_in_bucket;
	*one->link = one->next;
	if (one->next)
		one->next->link = one->link;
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

static struct population *populations_first(struct populations *all, size_t bucket)
{
	struct population *one;

	pthread_mutex_lock(&all->lock);
	one = all->buckets[bucket];
	pthread_mutex_unlock(&all->lock);
	return one;
}

/* Marks the samples of a gallery as outdated. NULL stands for all galleries of the bucket. */
static void populations_outdate(struct populations *all, size_t bucket, const char *gallery)
{
	for (struct population *one = populations_first(all, bucket); one;
	     one = one->next_in_bucket) {
		if (one->kind == POPULATION_GALLERY &&
		    (!gallery || !strcmp(gallery, one->gallery.name)))
			one->has_changed = true;
	}
}

struct populations_visit {
	struct populations *all;
	struct gallery_snapshot *snapshot;
};

static int populations_visit_gallery(void *ctx, const char *name, bool has_changed)
{
	const struct populations_visit *visit = ctx;
	struct populations *all = visit->all;
	const struct service_options *options = &all->service->options;
	struct gallery_info gallery;

	all->is_due[changed_bucket(name)] = true;
	if (has_changed)
		populations_outdate(all, changed_bucket(name), name);
	if (gallery_find(visit->snapshot, name, &gallery))
		return gallery_snapshot_txn(visit->snapshot)->error;
	return populations_add_gallery(all, visit->snapshot, &gallery, options->pack)
		       ?: populations_add_gallery(all, visit->snapshot, &gallery, options->staged);
}

/* Adds the new galleries, and marks the buckets in which a survey may be due or needless. */
static int populations_add_galleries(struct populations *all)
{
	struct policy_ref *policy = service_ref_policy(all->service);
	const bool has_new_policy = policy != all->policy;
	struct populations_visit visit = {all, NULL};
	int error = gallery_snapshot_open(all->service->options.store, &visit.snapshot);

	policy_unref(all->policy);
	all->policy = policy;
	if (has_new_policy)
		changed_revisit(&all->walk);
	if (!error)
		error = changed_visit(&all->walk, gallery_snapshot_txn(visit.snapshot),
				      CHANGED_IN_TURN, populations_visit_gallery, &visit);
	gallery_snapshot_close(visit.snapshot);
	for (size_t i = 0; (error || all->walk.has_gap) && i < CHANGED_BUCKETS; i++) {
		all->is_due[i] = true;
		populations_outdate(all, i, NULL);
	}
	all->walk.has_gap = false;
	return error;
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
	/* A changed sample may have to rest first, and seen faces age with time alone. */
	if (error || one->has_changed || one->kind == POPULATION_SEEN)
		all->is_due[changed_bucket(one->gallery.name)] = true;
	if (error)
		log_warning("strangers_not_measured", "reason=%s", bm_error_reason(error));
	return error;
}

static int populations_refresh_bucket(struct populations *all, struct job_step *step, size_t bucket)
{
	struct population *next;
	int error = 0;

	for (struct population *one = populations_first(all, bucket); one && !error; one = next) {
		next = one->next_in_bucket;
		if (!atomic_load(step->stop) && job_enter(step, one->gallery.name))
			error = populations_refresh(all, one, CLOCK_FOREVER);
		else
			all->is_due[bucket] = true;
	}
	return error;
}

static int populations_step(struct job_step *step)
{
	struct populations *all = ((struct service *)step->ctx)->populations;
	const int unlisted = populations_add_galleries(all);

	for (size_t i = 0; i < CHANGED_BUCKETS; i++) {
		const int error = atomic_exchange(&all->is_due[i], false)
					  ? populations_refresh_bucket(all, step, i)
					  : 0;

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
	policy_unref(all->policy);
	pthread_mutex_destroy(&all->lock);
	free(all);
}

/* Under the lock. Walks all populations, or a few that include those of a gallery. */
static const struct population *populations_next(const struct populations *all, const char *gallery,
						 const struct population *one)
{
	if (gallery)
		return one ? one->next_in_bucket : all->buckets[changed_bucket(gallery)];
	return one ? one->next : all->first;
}

static bool populations_corrects(const struct population *one, const struct terms *terms,
				 const char *gallery, const struct pack *pack)
{
	return one->neighbourhood && one->pack == pack &&
	       (gallery ? !strcmp(gallery, one->gallery.name)
			: population_concerns(one, terms->purpose));
}

size_t populations_count_people(const struct terms *terms, const char *gallery,
				const struct pack *pack)
{
	struct populations *all = terms->service->populations;
	size_t most = 0;

	pthread_mutex_lock(&all->lock);
	for (const struct population *one = NULL; (one = populations_next(all, gallery, one));) {
		if (populations_corrects(one, terms, gallery, pack) && one->survey.people > most)
			most = one->survey.people;
	}
	pthread_mutex_unlock(&all->lock);
	return most;
}

void populations_find_neighbourhoods(const struct terms *terms, const char *gallery,
				     struct neighbourhoods *out)
{
	struct populations *all = terms->service->populations;

	pthread_mutex_lock(&all->lock);
	for (const struct population *one = NULL; (one = populations_next(all, gallery, one));) {
		if (populations_corrects(one, terms, gallery, out->pack))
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
	for (const struct population *one = NULL;
	     (one = populations_next(all, terms->gallery, one));) {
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
