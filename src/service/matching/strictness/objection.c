#include "objection.h"

#include <math.h>
#include <sys/param.h>

#include "calibration.h"
#include "growth.h"

/* In the shipped packs' calibrations, a move of this size changes a rate two to three times. */
#define OBJECTION_MARKED 0.03
/* If a rate lets fewer probes find somebody, chance may move its threshold twice as far. */
#define OBJECTION_STEADY_HITS 20
/* Twice the references need half the rate for each pair, which takes about this much. */
#define OBJECTION_PER_DOUBLING 0.025
/* A measurement stores only the higher half of its scores. */
#define OBJECTION_LAXEST_FPIR 0.5

#define OBJECTION_TOO_FEW "too_few_people"

struct objection_question {
	const struct policy_purpose *purpose;
	const Biomatch__Node__V1__Measurement *fresh;
	uint64_t references;
};

/* Returns the move that a change of size explains. It is negative if the gallery has shrunk. */
static double objection_by_size(const Biomatch__Node__V1__Measurement *former, uint64_t references)
{
	return OBJECTION_PER_DOUBLING * log2((double)references / (double)former->references);
}

static bool objection_find_thresholds(const struct objection_question *q,
				      const Biomatch__Node__V1__Measurement *former, double fpir,
				      struct objection *out)
{
	*out = (struct objection){.fpir = fpir};
	return calibration_threshold(former, q->purpose, fpir, &out->former) &&
	       calibration_threshold(q->fresh, q->purpose, fpir, &out->fresh);
}

/* Compares two measurements at a rate, or else at the nearest rate that both support. */
static struct objection objection_compare(const struct objection_question *q,
					  const Biomatch__Node__V1__Measurement *former,
					  double fpir)
{
	const uint32_t probes = MIN(former->probes, q->fresh->probes);
	const double nearest = fmin(fmax(fpir, accuracy_least_fpir(probes)), OBJECTION_LAXEST_FPIR);
	struct objection found;
	double move, limit;

	if (!objection_find_thresholds(q, former, fpir, &found) &&
	    !objection_find_thresholds(q, former, nearest, &found))
		return (struct objection){.reason = OBJECTION_TOO_FEW, .fpir = fpir};
	move = (double)(found.fresh - found.former);
	limit = found.fpir * probes < OBJECTION_STEADY_HITS ? 2 * OBJECTION_MARKED
							    : OBJECTION_MARKED;
	if (move > limit + fmax(objection_by_size(former, q->references), 0))
		found.reason = "stricter";
	else if (move < -limit + fmin(objection_by_size(former, q->fresh->references), 0))
		found.reason = "laxer";
	return found;
}

static struct objection objection_at_rate(const struct objection_question *q,
					  const Biomatch__Node__V1__Measurement *stored,
					  double fpir)
{
	struct objection found = {.reason = OBJECTION_TOO_FEW, .fpir = fpir};

	/* A search that works today must not be refused tomorrow. */
	if (calibration_threshold(stored, q->purpose, fpir, &found.former) &&
	    !calibration_threshold(q->fresh, q->purpose, fpir, &found.fresh))
		return found;
	/* Small moves must not add up, so the last measurement by a person counts, too. */
	if (stored->baseline) {
		found = objection_compare(q, stored->baseline, fpir);
		if (found.reason)
			return found;
	}
	return objection_compare(q, stored, fpir);
}

/* Until the next measurement, the pack serves a gallery that is small enough. */
static bool objection_concerns(const struct objection_question *q, const struct pack *pack,
			       double fpir)
{
	float unused;

	return CALIBRATION_GROWTH * q->references > strictness_room(pack, fpir, 1) ||
	       (policy_goes_by_gallery(q->purpose) && q->fresh->probes >= MEASUREMENT_MIN &&
		calibration_threshold(q->fresh, q->purpose, fpir, &unused));
}

struct objection objection_find(const struct policy *policy, const struct pack *pack,
				const Biomatch__Node__V1__Measurement *stored,
				const Biomatch__Node__V1__Measurement *fresh, uint64_t references)
{
	struct objection_question q = {.fresh = fresh,
				       .references = MAX(references, fresh->references)};
	struct objection found = {0};

	while ((q.purpose = growth_next_user(policy, stored->gallery, q.purpose))) {
		for (unsigned shares = growth_shares(q.purpose); shares && !found.reason;
		     shares--) {
			const double fpir = q.purpose->target_fpir / shares;

			if (objection_concerns(&q, pack, fpir))
				found = objection_at_rate(&q, stored, fpir);
		}
	}
	return found;
}
