/* What operators see of the populations: GetGallery, and the metrics. */
#include <stdio.h>

#include "population.h"
#include "populations.h"
#include "service/core/times.h"
#include "service/decide/report.h"

static int population_report(struct service_call *call, const struct population *one,
			     Biomatch__V1__StrangerSurvey **out)
{
	const struct survey *survey = &one->survey;
	Biomatch__V1__StrangerSurvey *to = *out =
		call_message(call, &biomatch__v1__stranger_survey__descriptor);

	if (!to)
		return BM_ENOMEM;
	to->endpoint_class = arena_strndup(&call->arena, one->name, strlen(one->name));
	if (one->neighbourhood)
		to->sample_id = arena_strndup(&call->arena, one->neighbourhood->id,
					      strlen(one->neighbourhood->id));
	to->people = (uint32_t)survey->people;
	to->measured_at = time_to_wire(call, survey->measured_ms);
	to->rates = call_alloc(call, ACCURACY_MAX_POINTS * sizeof(*to->rates));
	if (!to->endpoint_class || !to->sample_id || !to->measured_at || !to->rates)
		return BM_ENOMEM;
	for (; to->n_rates < survey->n_points; to->n_rates++) {
		const struct survey_point *point = &survey->points[to->n_rates];
		Biomatch__V1__StrangerRate *rate =
			call_message(call, &biomatch__v1__stranger_rate__descriptor);

		if (!rate || !(rate->by_pack = report_share(call, &point->by_pack)))
			return BM_ENOMEM;
		if (one->neighbourhood &&
		    !(rate->corrected = report_share(call, &point->corrected)))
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
	const struct population *first;
	size_t room = 1;
	int error;

	pthread_mutex_lock(&all->lock);
	first = all->buckets[changed_bucket(gallery->name)];
	for (const struct population *one = first; one; one = one->next_in_bucket)
		room++;
	out->surveys = call_alloc(call, room * sizeof(*out->surveys));
	error = out->surveys ? 0 : BM_ENOMEM;
	for (const struct population *one = first; !error && one; one = one->next_in_bucket) {
		if (one->survey.measured_ms && population_is_of(one, gallery))
			error = population_report(call, one, &out->surveys[out->n_surveys++]);
	}
	pthread_mutex_unlock(&all->lock);
	return error;
}

/* The rate of one comparison; for a purpose that only searches, in a gallery of this size. */
static double population_target(const struct population *one, const struct policy_purpose *purpose)
{
	return purpose->target_fmr
		       ? purpose->target_fmr
		       : policy_search_fmr(purpose->target_fpir, one->gallery.encounters);
}

static struct service_promise population_promise(const struct population *one,
						 const struct policy_purpose *purpose)
{
	const bool corrects = !purpose->without_neighbours;
	const struct survey *survey = &one->survey;
	struct service_promise out = {.people = survey->people,
				      .too_small = corrects && !one->neighbourhood};
	const struct survey_point *point = survey->points;
	const struct accuracy_rate *measured;

	snprintf(out.purpose, sizeof(out.purpose), "%s", purpose->name);
	snprintf(out.gallery, sizeof(out.gallery), "%s", one->gallery.name);
	/* The rate at a threshold that is raised for everybody is not measured. */
	if (!survey->n_points || (!corrects && policy_goes_by_gallery(purpose)))
		return out;
	while (point + 1 < survey->points + survey->n_points &&
	       point[1].target >= population_target(one, purpose) * (1 - 1e-9))
		point++;
	measured = corrects && one->neighbourhood ? &point->corrected : &point->by_pack;
	out.target = point->target;
	out.rate = measured->rate;
	out.low = measured->low;
	out.high = measured->high;
	return out;
}

/* In a full list, one that exceeds its target replaces one that does not. Returns the length. */
static size_t population_add_promise(struct service_promise *list, size_t n,
				     const struct service_promise *promise)
{
	size_t at = 0;

	if (n < SERVICE_PROMISES_MAX) {
		list[n] = *promise;
		return n + 1;
	}
	while (at < n && list[at].low > list[at].target)
		at++;
	if (at < n && promise->low > promise->target)
		list[at] = *promise;
	return n;
}

size_t service_promises(struct service *service, struct service_promise out[SERVICE_PROMISES_MAX])
{
	struct policy_ref *policy = service_ref_policy(service);
	struct populations *all = service->populations;
	const struct pack *pack = service_pack(service);
	size_t n = 0, n_purposes;
	const struct policy_purpose *purposes = policy_purposes(policy->policy, &n_purposes);

	pthread_mutex_lock(&all->lock);
	for (const struct population *one = all->first; one; one = one->next) {
		if (one->kind == POPULATION_CLASS || one->pack != pack || !one->survey.people)
			continue;
		for (size_t i = 0; i < n_purposes; i++) {
			struct service_promise promise;

			if (!population_concerns(one, &purposes[i]))
				continue;
			promise = population_promise(one, &purposes[i]);
			n = population_add_promise(out, n, &promise);
		}
	}
	pthread_mutex_unlock(&all->lock);
	policy_unref(policy);
	return n;
}
