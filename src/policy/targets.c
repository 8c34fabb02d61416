/* Checks a purpose's target rates against the model pack's calibration. */
#include <math.h>
#include <stdlib.h>

#include "option.h"

/* No advice loosens a target beyond this rate. */
#define TARGETS_LOOSEST 0.1
/* Advice for a purpose without gallery_size is enough for this many references. */
#define TARGETS_USUAL_SIZE 5000

double policy_least_target(double smallest, uint64_t n)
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

/* Without gallery_size, a search of one reference is checked here. The service checks each one. */
static uint64_t targets_count_comparisons(const struct policy_purpose *p)
{
	return (p->gallery_size ?: 1) * p->max_frames;
}

static int targets_check_fmr(struct policy_loader *l, const struct yaml_value *map,
			     const struct policy_purpose *p)
{
	const unsigned attempts = targets_count_attempts(p);
	double fmr = policy_search_fmr(p->target_fmr, attempts), smallest, least;
	float score;

	if (!p->target_fmr || !pack_threshold(l->pack, fmr, &score, &smallest))
		return 0;
	least = policy_least_target(smallest, attempts);
	if (least <= TARGETS_LOOSEST)
		policy_propose(l, map, "target_fmr", "%g", least);
	else
		policy_propose(l, map, p->max_frames > 1 ? "max_frames" : "max_references", "1");
	if (attempts == 1)
		return POLICY_FAIL(
			l, yaml_find(map, "target_fmr"),
			"target_fmr %g is beyond what calibration %s supports; the smallest "
			"is %g",
			p->target_fmr, l->pack->calibration_id, smallest);
	return POLICY_FAIL(
		l, yaml_find(map, "target_fmr"),
		"target_fmr %g over %u attempts needs a false match rate of %.3g, calibration "
		"%s supports %g; raise the target or lower max_frames (now %u) or "
		"max_references (%u)",
		p->target_fmr, attempts, fmr, l->pack->calibration_id, smallest, p->max_frames,
		p->max_references);
}

static int targets_check_fpir(struct policy_loader *l, const struct yaml_value *map,
			      const struct policy_purpose *p)
{
	const uint64_t n = targets_count_comparisons(p);
	double fmr = policy_search_fmr(p->target_fpir, n), smallest, least, roomy;
	float score;

	if (policy_goes_by_gallery(p) || !p->target_fpir ||
	    !pack_threshold(l->pack, fmr, &score, &smallest))
		return 0;
	least = policy_least_target(smallest, n);
	/* An alert begins at 80 % of what can be searched, so the advice leaves room to grow. */
	roomy = policy_least_target(smallest, p->gallery_size ? n + n / 4 : n * TARGETS_USUAL_SIZE);
	if (roomy <= TARGETS_LOOSEST)
		policy_propose(l, map, "target_fpir", "%g", roomy);
	else
		policy_propose(l, map, "calibration", "extrapolated");
	return POLICY_FAIL(
		l, yaml_find(map, "target_fpir"),
		"target_fpir %g over %llu references with max_frames %u needs a false "
		"match rate of %.3g, calibration %s supports %g; the smallest target is %g, one "
		"stranger in %.0f, unless you measure the gallery and state calibration: "
		"extrapolated",
		p->target_fpir, (unsigned long long)(p->gallery_size ?: 1), p->max_frames, fmr,
		l->pack->calibration_id, smallest, least, 1 / least);
}

void policy_propose_refer_fmr(struct policy_loader *l, const struct yaml_value *map,
			      const struct policy_purpose *p)
{
	const double largest = fmin(TARGETS_LOOSEST, l->pack ? l->pack->calibration[0].fmr : 1);

	if (p->target_fmr < largest)
		policy_propose(l, map, "refer_fmr", "%g", fmin(10 * p->target_fmr, largest));
	else
		policy_propose(l, map, "target_fmr", "%g", largest / 10);
}

int policy_check_targets(struct policy_loader *l, const struct yaml_value *map,
			 const struct policy_purpose *p)
{
	const int error = targets_check_fmr(l, map, p);

	if (error)
		return error;
	if (p->refer_fmr <= l->pack->calibration[0].fmr)
		return targets_check_fpir(l, map, p);
	/* Beyond what was measured, the zone of referrals could be empty without a warning. */
	policy_propose_refer_fmr(l, map, p);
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
	if (p->morphs.gallery)
		least = fmin(least, policy_search_fmr(p->morphs.bpcer, p->morphs.gallery_size));
	return least;
}
