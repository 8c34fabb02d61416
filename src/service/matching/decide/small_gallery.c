#include "small_gallery.h"

#include <math.h>

#include "face/pack/pack.h"
#include "service/matching/strictness/populations.h"
#include "service/matching/strictness/survey.h"

/* Each comparison gets this share of its rate. tests/accuracy/README.md has the measurement. */
#define SMALL_GALLERY_SHARE 0.01

bool small_gallery_is(const struct terms *terms, const char *gallery, const struct pack *pack)
{
	return populations_count_people(terms, gallery, pack) < POLICY_SMALL_GALLERY;
}

/* `fmr` is the rate that the target leaves to one comparison. */
static void small_gallery_tighten(struct strictness *how, double fmr)
{
	const struct pack *pack = how->pack;
	float least;
	double smallest;

	if (pack_threshold(pack, SMALL_GALLERY_SHARE * fmr, &least, &smallest))
		least = pack->calibration[pack->calibration_len - 1].score;
	how->is_small_gallery = true;
	if (least <= how->threshold)
		return;
	how->tightened = least - how->threshold;
	how->raised += how->tightened;
	how->threshold = least;
	if (!how->refer_rate)
		how->refer_threshold = least;
}

void small_gallery_guard_comparison(const struct terms *terms, const char *gallery,
				    struct strictness *how)
{
	if (!terms->purpose->without_neighbours && small_gallery_is(terms, gallery, how->pack))
		small_gallery_tighten(how, policy_search_fmr(how->rate, how->attempts));
}

/* A few references would leave each a large rate, so a search counts at least a sample's people. */
void small_gallery_guard_search(const struct service_call *call,
				const struct gallery_info *galleries, size_t n,
				struct strictness *how)
{
	const struct terms terms = terms_of_call(call);
	const double each = fmin(how->each_rate, policy_search_fmr(how->rate, SURVEY_MIN));
	bool is_small = false;

	if (call->purpose->without_neighbours)
		return;
	/* An enrolment may meet newcomers in its empty gallery. Other empty ones do not count. */
	for (size_t i = 0; !is_small && i < n; i++)
		is_small = galleries[i].set && (galleries[i].encounters || n == 1) &&
			   small_gallery_is(&terms, galleries[i].name, how->pack);
	if (is_small)
		small_gallery_tighten(how, policy_search_fmr(each, how->attempts));
}
