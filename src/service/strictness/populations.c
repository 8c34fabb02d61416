#include "populations.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "calibration.h"
#include "service/core/times.h"
#include "service/decide/report.h"
#include "store/gallery/models.h"
#include "survey.h"

/* A population is surveyed again once a tenth of it has changed, or after this time if any has. */
#define POPULATION_AGE_MS 3600000
/* Those that compare, and those that may search among named subjects. */
#define POPULATION_OPERATIONS                                                                      \
	(1u << POLICY_VERIFY | 1u << POLICY_COMPARE | 1u << POLICY_VERIFY_DOCUMENT |               \
	 1u << POLICY_IDENTIFY | 1u << POLICY_IDENTIFY_STORED | 1u << POLICY_WALK)

struct population {
	struct population *next;
	char class[64];              /* "" for the whole gallery */
	struct gallery_info gallery; /* as it was surveyed */
	struct survey survey;
	uint64_t newcomers; /* to a class, since then */
	/* Of a class: one more than the row of each person, who has one place; 0 for nobody. */
	uint64_t places[];
};

struct populations {
	struct service *service;
	struct chore chore; /* without a thread until a policy asks */
	int failed;         /* what the log has of the last surveys */
	/* Any thread adds at the front. Only the one that surveys removes, and changes a survey. */
	pthread_mutex_t lock;
	struct population *first;
};

/* gallery is NULL for any. A purpose that names no galleries goes by all of them. */
static bool populations_concern(const struct policy_purpose *purpose, const char *gallery)
{
	if (purpose->calibration == POLICY_CALIBRATION_PACK ||
	    !(purpose->operations & POPULATION_OPERATIONS))
		return false;
	return !gallery || !purpose->n_galleries || policy_has_gallery(purpose, gallery);
}

static bool populations_are_wanted(struct service *service, const char *gallery)
{
	const struct policy_purpose *purposes;
	bool wanted = false;
	size_t n;

	pthread_mutex_lock(&service->lock);
	purposes = policy_purposes(service->policy->policy, &n);
	for (size_t i = 0; !wanted && i < n; i++)
		wanted = populations_concern(&purposes[i], gallery);
	pthread_mutex_unlock(&service->lock);
	return wanted;
}

/* A gallery that is made anew, or gets another model, has another set. */
static bool population_is_of(const struct population *one, const struct gallery_info *gallery)
{
	return one->gallery.set == gallery->set && one->gallery.created_ms == gallery->created_ms;
}

/* Under the lock. Adds it if it is new; NULL when memory is out. */
static struct population *populations_find(struct populations *all,
					   const struct gallery_info *gallery, const char *class)
{
	struct population *one = all->first;

	while (one && (!population_is_of(one, gallery) || strcmp(one->class, class)))
		one = one->next;
	if (one)
		return one;
	one = calloc(1, sizeof(*one) + (*class ? SURVEY_MAX * sizeof(one->places[0]) : 0));
	if (!one)
		return NULL;
	snprintf(one->class, sizeof(one->class), "%s", class);
	one->gallery = *gallery;
	one->next = all->first;
	return all->first = one;
}

static void populations_remove(struct populations *all, struct population *one)
{
	struct population **at = &all->first;

	pthread_mutex_lock(&all->lock);
	while (*at != one)
		at = &(*at)->next;
	*at = one->next;
	pthread_mutex_unlock(&all->lock);
	free(one);
}

void populations_note(struct service_call *call, const struct claim *claim)
{
	struct populations *all = call->service->populations;
	struct policy_endpoint endpoint;
	struct population *one;

	if (!claim_matched(claim) || claim->gallery.is_staged ||
	    !populations_concern(call->purpose, NULL) ||
	    policy_endpoint_parse(call->client.uri, &endpoint))
		return;
	pthread_mutex_lock(&all->lock);
	one = populations_find(all, &claim->gallery, endpoint.class);
	if (one) {
		uint64_t *place =
			&one->places[bytes_checksum(claim->subject, strlen(claim->subject)) %
				     SURVEY_MAX];

		one->newcomers += *place != claim->best.row + 1;
		*place = claim->best.row + 1;
	}
	pthread_mutex_unlock(&all->lock);
}

/* Under the lock. */
static bool population_is_due(const struct population *one, const struct gallery_info *now)
{
	const struct gallery_info *then = &one->gallery;
	const uint64_t added = now->next_row - then->next_row;
	const uint64_t removed = then->encounters + added - now->encounters;

	if (!one->survey.measured_ms)
		return true;
	if (clock_wall_ms() - one->survey.measured_ms >= POPULATION_AGE_MS)
		return one->newcomers || added || removed;
	return one->newcomers > one->survey.people / 10 || added + removed > then->encounters / 10;
}

/* The sample of a population that is due; else *out stays NULL. */
static int population_sample(struct populations *all, struct population *one,
			     struct gallery_snapshot *snapshot, struct gallery_info *gallery,
			     struct survey_sample **out)
{
	const struct pack *pack = service_pack(all->service);
	uint64_t rows[SURVEY_MAX];
	size_t n = 0;
	bool is_due;
	int error = gallery_find(snapshot, one->gallery.name, gallery);

	if (error)
		return error;
	if (!population_is_of(one, gallery) || !models_fit(pack, gallery) ||
	    !populations_are_wanted(all->service, gallery->name))
		return BM_ENOGALLERY;
	pthread_mutex_lock(&all->lock);
	is_due = population_is_due(one, gallery);
	for (size_t i = 0; is_due && *one->class && i < SURVEY_MAX; i++) {
		if (one->places[i])
			rows[n++] = one->places[i] - 1;
	}
	if (is_due)
		one->newcomers = 0;
	pthread_mutex_unlock(&all->lock);
	if (is_due && !*one->class)
		error = gallery_sample_people(snapshot, gallery, clock_wall_ms(), rows, SURVEY_MAX,
					      &n);
	return error || !is_due ? error : survey_sample_new(snapshot, gallery, pack, rows, n, out);
}

/* The log says when more or fewer rates can be measured than before. */
static void population_log(const struct population *one, const struct survey *survey)
{
	if (one->survey.measured_ms && one->survey.n_points == survey->n_points)
		return;
	if (survey->n_points)
		log_notice("strangers_measured", "gallery=%s class=%s people=%zu least_fmr=%.0e",
			   one->gallery.name, *one->class ? one->class : "*", survey->people,
			   survey->points[survey->n_points - 1].target);
	else if (!*one->class)
		log_warning("strangers_too_few", "gallery=%s people=%zu needed=%d",
			    one->gallery.name, survey->people, SURVEY_MIN);
}

/* BM_ENOGALLERY where it is no longer needed. */
static int population_survey(struct populations *all, struct population *one)
{
	struct survey_sample *sample = NULL;
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	struct survey survey;
	int error = gallery_snapshot_open(all->service->options.store, &snapshot);

	if (error)
		return error;
	error = population_sample(all, one, snapshot, &gallery, &sample);
	gallery_snapshot_close(snapshot);
	if (!sample)
		return error;
	error = survey_measure(sample, &survey);
	survey_sample_free(sample);
	if (error)
		return error;
	population_log(one, &survey);
	pthread_mutex_lock(&all->lock);
	one->gallery = gallery;
	one->survey = survey;
	pthread_mutex_unlock(&all->lock);
	return 0;
}

static int populations_add_galleries(struct populations *all)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery = {0};
	size_t n = 1;
	int error = gallery_snapshot_open(all->service->options.store, &snapshot);

	if (error)
		return error;
	while (!error && n) {
		error = gallery_list(snapshot, gallery.name, &gallery, 1, &n);
		if (error || !n || !populations_are_wanted(all->service, gallery.name))
			continue;
		pthread_mutex_lock(&all->lock);
		error = populations_find(all, &gallery, "") ? 0 : BM_ENOMEM;
		pthread_mutex_unlock(&all->lock);
	}
	gallery_snapshot_close(snapshot);
	return error;
}

/* A survey that fails leaves the last one in force. */
static void populations_survey(void *ctx)
{
	struct populations *all = ctx;
	struct population *one, *next;
	int failed = populations_add_galleries(all);

	pthread_mutex_lock(&all->lock);
	one = all->first;
	pthread_mutex_unlock(&all->lock);
	for (; one && !atomic_load(&all->chore.closing); one = next) {
		const int error = population_survey(all, one);

		next = one->next;
		if (error == BM_ENOGALLERY)
			populations_remove(all, one);
		else if (error)
			failed = error;
	}
	if (failed && failed != all->failed)
		log_warning("strangers_not_measured", "reason=%s", bm_error_reason(failed));
	all->failed = failed;
}

void populations_tick(struct service *service)
{
	struct populations *all = service->populations;

	if (all->chore.pool || populations_are_wanted(service, NULL))
		chore_start(&all->chore, "survey", populations_survey, all);
}

int populations_open(struct service *service)
{
	struct populations *all = service->populations = calloc(1, sizeof(*all));

	if (!all)
		return BM_ENOMEM;
	all->service = service;
	pthread_mutex_init(&all->lock, NULL);
	if (populations_are_wanted(service, NULL))
		populations_survey(all);
	return 0;
}

void populations_close(struct service *service)
{
	struct populations *all = service->populations;

	if (!all)
		return;
	chore_close(&all->chore);
	while (all->first)
		populations_remove(all, all->first);
	pthread_mutex_destroy(&all->lock);
	free(all);
}

static bool population_applies(const struct population *one, const struct terms *terms,
			       const char *class, const struct pack *pack)
{
	if (!one->survey.n_points || !models_fit(pack, &one->gallery) ||
	    (*one->class && strcmp(one->class, class)))
		return false;
	return terms->gallery ? !strcmp(terms->gallery, one->gallery.name)
			      : populations_concern(terms->purpose, one->gallery.name);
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
		how->threshold += survey_raise(&strictest->survey, fmr);
		how->refer_threshold =
			fminf(how->refer_threshold + survey_raise(&strictest->survey, refer_fmr),
			      how->threshold);
		calibration_name(strictest->gallery.name, strictest->class,
				 strictest->survey.measured_ms, how->calibration_id);
	}
	pthread_mutex_unlock(&all->lock);
}

static int population_report(struct service_call *call, const struct population *one,
			     Biomatch__V1__StrangerSurvey **out)
{
	const struct survey *survey = &one->survey;
	Biomatch__V1__StrangerSurvey *to = *out =
		call_message(call, &biomatch__v1__stranger_survey__descriptor);

	if (!to)
		return BM_ENOMEM;
	to->endpoint_class = arena_strndup(&call->arena, one->class, strlen(one->class));
	to->people = (uint32_t)survey->people;
	to->measured_at = time_to_wire(call, survey->measured_ms);
	to->rates = call_alloc(call, ACCURACY_MAX_POINTS * sizeof(*to->rates));
	if (!to->endpoint_class || !to->measured_at || !to->rates)
		return BM_ENOMEM;
	for (; to->n_rates < survey->n_points; to->n_rates++) {
		const struct survey_point *point = &survey->points[to->n_rates];
		Biomatch__V1__StrangerRate *rate =
			call_message(call, &biomatch__v1__stranger_rate__descriptor);

		if (!rate || !(rate->by_pack = report_share(call, &point->by_pack)))
			return BM_ENOMEM;
		rate->target_fmr = point->target;
		rate->raised_by = point->raise;
		to->rates[to->n_rates] = rate;
	}
	return 0;
}

int populations_report(struct service_call *call, const struct gallery_info *gallery,
		       Biomatch__V1__GetGalleryResponse *out)
{
	struct populations *all = call->service->populations;
	size_t room = 1;
	int error;

	pthread_mutex_lock(&all->lock);
	for (const struct population *one = all->first; one; one = one->next)
		room++;
	out->surveys = call_alloc(call, room * sizeof(*out->surveys));
	error = out->surveys ? 0 : BM_ENOMEM;
	for (const struct population *one = all->first; !error && one; one = one->next) {
		if (one->survey.measured_ms && population_is_of(one, gallery))
			error = population_report(call, one, &out->surveys[out->n_surveys++]);
	}
	pthread_mutex_unlock(&all->lock);
	return error;
}
