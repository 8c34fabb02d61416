/* What operators see of the populations: GetGallery, and the metrics. */

#include "population.h"
#include "populations.h"
#include "service/core/times.h"
#include "service/matching/decide/report.h"
#include "watch/metrics/scrape.h"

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

/* Whether a purpose's target holds among the people of one sample. */
static void population_write_promise(const struct population *one,
				     const struct policy_purpose *purpose, struct scrape *out)
{
	const bool corrects = !purpose->without_neighbours;
	const char *gallery = one->gallery.name;
	const struct survey *survey = &one->survey;
	const struct survey_point *point = survey->points;
	const struct accuracy_rate *measured;

	metric_sample_people(out, purpose->name, gallery, (double)survey->people);
	metric_sample_too_small(out, purpose->name, gallery, corrects && !one->neighbourhood);
	/* The rate at a threshold that is raised for everybody is not measured. */
	if (!survey->n_points || (!corrects && policy_goes_by_gallery(purpose)))
		return;
	while (point + 1 < survey->points + survey->n_points &&
	       point[1].target >= population_target(one, purpose) * (1 - 1e-9))
		point++;
	measured = corrects && one->neighbourhood ? &point->corrected : &point->by_pack;
	metric_sample_target_fmr(out, purpose->name, gallery, point->target);
	metric_sample_fmr(out, purpose->name, gallery, "lower", measured->low);
	metric_sample_fmr(out, purpose->name, gallery, "estimate", measured->rate);
	metric_sample_fmr(out, purpose->name, gallery, "upper", measured->high);
}

void populations_write_metrics(struct service *service, struct scrape *out)
{
	struct policy_ref *policy = service_ref_policy(service);
	struct populations *all = service->populations;
	const struct pack *pack = service_pack(service);
	size_t n_purposes;
	const struct policy_purpose *purposes = policy_purposes(policy->policy, &n_purposes);

	pthread_mutex_lock(&all->lock);
	for (const struct population *one = all->first; one; one = one->next) {
		if (one->kind == POPULATION_CLASS || one->pack != pack || !one->survey.people)
			continue;
		for (size_t i = 0; i < n_purposes; i++) {
			if (population_concerns(one, &purposes[i]))
				population_write_promise(one, &purposes[i], out);
		}
	}
	pthread_mutex_unlock(&all->lock);
	policy_unref(policy);
}
