/* Checks a purpose's target rates against the model pack's calibration. */
#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#include "option.h"

/* Returns the least target of two digits that leaves each of n comparisons the smallest rate. */
static double targets_find_least(double smallest, uint64_t n)
{
	const double exact = -expm1(log1p(-smallest) * (double)n);
	const double step = pow(10, floor(log10(exact)) - 1);
	char text[32];

	snprintf(text, sizeof(text), "%.2g", exact);
	if (exact < 1 && policy_search_fmr(strtod(text, NULL), n) < smallest)
		snprintf(text, sizeof(text), "%.2g", exact + step);
	return strtod(text, NULL);
}

/* Verify has a probe of frames meet references; both sides of Compare may have frames. */
static unsigned targets_count_attempts(const struct policy_purpose *p)
{
	unsigned others = 1;

	if (policy_has_operation(p, POLICY_VERIFY))
		others = p->max_references;
	if (policy_has_operation(p, POLICY_COMPARE) && others < p->max_frames)
		others = p->max_frames;
	return p->max_frames * others;
}

/*
 * Without gallery_size, a search of one reference is checked here. The service checks each one.
 * The pack is needed only until the gallery has the 3/FPIR people for a measurement of its own.
 */
static uint64_t targets_count_references(const struct policy_purpose *p)
{
	const uint64_t stated = p->gallery_size ?: 1;

	return p->expected_only || !p->target_fpir
		       ? stated
		       : (uint64_t)fmin((double)stated, ceil(3 * p->max_frames / p->target_fpir));
}

static uint64_t targets_count_comparisons(const struct policy_purpose *p)
{
	return targets_count_references(p) * p->max_frames;
}

static int targets_check_fmr(struct policy_loader *l, const struct yaml_value *map,
			     const struct policy_purpose *p)
{
	const unsigned attempts = targets_count_attempts(p);
	double fmr = policy_search_fmr(p->target_fmr, attempts), smallest, least;
	float score;

	if (!p->target_fmr || !pack_threshold(l->pack, fmr, &score, &smallest))
		return 0;
	least = targets_find_least(smallest, attempts);
	if (attempts == 1)
		return POLICY_FAIL(
			l, yaml_find(map, "target_fmr"),
			"target_fmr %g is beyond what calibration %s supports; the smallest "
			"is %g",
			p->target_fmr, l->pack->calibration_id, smallest);
	return POLICY_FAIL(
		l, yaml_find(map, "target_fmr"),
		"target_fmr %g over %u attempts needs a false match rate of %.3g, calibration "
		"%s supports %g; lower max_frames (now %u) or max_references (%u), or calibrate "
		"on more people; if you raise the target to %g, more strangers match",
		p->target_fmr, attempts, fmr, l->pack->calibration_id, smallest, p->max_frames,
		p->max_references, least);
}

static int targets_check_fpir(struct policy_loader *l, const struct yaml_value *map,
			      const struct policy_purpose *p)
{
	const uint64_t n = targets_count_comparisons(p);
	double fmr = policy_search_fmr(p->target_fpir, n), smallest, least;
	uint64_t people;
	float score;

	if (policy_goes_by_gallery(p) || !p->target_fpir ||
	    !pack_threshold(l->pack, fmr, &score, &smallest))
		return 0;
	/* From this many people on, the least rate of the pack can also be measured. */
	people = p->expected_only ? UINT64_MAX : (uint64_t)sqrt(3 / smallest) + 2;
	least = targets_find_least(smallest, MIN(p->gallery_size ?: 1, people) * p->max_frames);
	return POLICY_FAIL(
		l, yaml_find(map, "target_fpir"),
		"target_fpir %g over %llu references with max_frames %u needs a false "
		"match rate of %.3g, calibration %s supports %g; the smallest target is %g, one "
		"stranger in %.0f, unless you state calibration: gallery or extrapolated",
		p->target_fpir, (unsigned long long)targets_count_references(p), p->max_frames, fmr,
		l->pack->calibration_id, smallest, least, 1 / least);
}

/* Frames and references share the floor only as far as the calibration reaches, so one counts. */
static int targets_check_floor(struct policy_loader *l, const struct yaml_value *map,
			       const struct policy_purpose *p)
{
	double smallest;
	float score;

	/*
	 * The default floor also has to work with an operator's own pack. With a shorter
	 * calibration, the floor is the last point, and the review warns of that.
	 */
	if (p->search_fmr == POLICY_FLOOR_FMR)
		return 0;
	if (!p->search_fmr || !pack_threshold(l->pack, p->search_fmr, &score, &smallest))
		return 0;
	return POLICY_FAIL(l, yaml_find(map, "search_fmr"),
			   "search_fmr %g is beyond what calibration %s supports; the smallest is "
			   "%g; state that, or calibrate on more people",
			   p->search_fmr, l->pack->calibration_id, smallest);
}

int policy_check_targets(struct policy_loader *l, const struct yaml_value *map,
			 const struct policy_purpose *p)
{
	int error = targets_check_fmr(l, map, p);

	error = policy_worse(error, targets_check_floor(l, map, p));
	if (p->refer_fmr <= l->pack->calibration[0].fmr)
		return policy_worse(error, targets_check_fpir(l, map, p));
	/* Beyond what was measured, the zone of referrals could be empty without a warning. */
	return POLICY_FAIL(
		l, yaml_find(map, "refer_fmr"),
		"refer_fmr %g is beyond what calibration %s has measured; the largest is %g",
		p->refer_fmr, l->pack->calibration_id, l->pack->calibration[0].fmr);
}

double policy_least_fmr(const struct policy_purpose *p)
{
	double least =
		p->target_fmr ? policy_search_fmr(p->target_fmr, targets_count_attempts(p)) : 1;

	if (p->target_fpir && !policy_goes_by_gallery(p))
		least = fmin(least,
			     policy_search_fmr(p->target_fpir, targets_count_comparisons(p)));
	if (p->search_fmr)
		least = fmin(least, p->search_fmr);
	if (p->morphs.gallery)
		least = fmin(least, policy_search_fmr(p->morphs.bpcer, p->morphs.gallery_size));
	return least;
}
