/* What lies beyond the highest scores that were measured. */
#include <math.h>

#include "accuracy.h"

#define TAIL_SHARE 0.1
#define TAIL_MOST  1000
/* Shapes that are tried: from an exponential tail to one without a variance. */
#define SHAPES     26
#define SHAPE_STEP 0.02
/* Half of the 90 % point of chi-squared with one degree of freedom: one-sided 95 %. */
#define DROP  1.3527717270
#define STEPS 30

/* The scores above a limit, and the quantile that is asked for. */
struct extreme {
	const float *scores;
	size_t n;
	double from;
	double rarer; /* so many times as rare as a score above the limit */
};

/* Of a quantile above the limit, for a scale of 1. */
static double extreme_reach(const struct extreme *tail, double shape)
{
	return shape > 0 ? expm1(shape * log(tail->rarer)) / shape : log(tail->rarer);
}

/* The logarithm of the likelihood of a tail whose quantile is so far above the limit. */
static double extreme_likelihood(const struct extreme *tail, double quantile, double shape)
{
	const double scale = quantile / extreme_reach(tail, shape);
	double sum = 0;

	for (size_t i = 0; i < tail->n; i++) {
		const double above = ((double)tail->scores[i] - tail->from) / scale;

		sum += shape > 0 ? (1 + 1 / shape) * log1p(shape * above) : above;
	}
	return -sum - (double)tail->n * log(scale);
}

/* The same for the shape that makes it likeliest. */
static double extreme_profile(const struct extreme *tail, double quantile, double *shape)
{
	double best = -INFINITY;

	for (int i = 0; i < SHAPES; i++) {
		const double value = extreme_likelihood(tail, quantile, i * SHAPE_STEP);

		if (value <= best)
			break;
		best = value;
		*shape = i * SHAPE_STEP;
	}
	return best;
}

/* The likeliest quantile; the profile has one summit. */
static double extreme_summit(const struct extreme *tail, double high, double *shape)
{
	double low = 0;

	for (int i = 0; i < STEPS; i++) {
		const double left = low + (high - low) / 3, right = high - (high - low) / 3;

		if (extreme_profile(tail, left, shape) < extreme_profile(tail, right, shape))
			low = left;
		else
			high = right;
	}
	extreme_profile(tail, high, shape);
	return high;
}

static double extreme_limit(const struct extreme *tail, double low, double high)
{
	double shape;
	const double least = extreme_profile(tail, low, &shape) - DROP;

	for (int i = 0; i < STEPS; i++) {
		const double middle = (low + high) / 2;

		if (extreme_profile(tail, middle, &shape) > least)
			low = middle;
		else
			high = middle;
	}
	return high;
}

int accuracy_extrapolate(const struct accuracy_strangers *strangers, double fpir,
			 struct accuracy_beyond *out)
{
	const double share = TAIL_SHARE * (double)strangers->probes;
	const size_t n = share < TAIL_MOST ? (size_t)share : TAIL_MOST;
	struct extreme tail = {.scores = strangers->best, .n = n};
	double quantile, highest, shape = 0;

	if (strangers->probes < ACCURACY_TAIL_PROBES || n >= strangers->n ||
	    !(fpir * ACCURACY_EXTRAPOLATED >= accuracy_least_fpir(strangers->probes)) ||
	    !(fpir < (double)n / (double)strangers->probes))
		return BM_EINVAL;
	tail.from = (double)strangers->best[n];
	tail.rarer = (double)n / (double)strangers->probes / fpir;
	/* No score is above 1. */
	highest = 1 - tail.from;
	if (!(tail.scores[0] > strangers->best[n]) || !(highest > 0))
		return BM_EINVAL;
	quantile = extreme_summit(&tail, highest, &shape);
	*out = (struct accuracy_beyond){
		.estimate = (float)(tail.from + quantile),
		.limit = (float)(tail.from + extreme_limit(&tail, quantile, highest)),
		.shape = (float)shape};
	return out->limit < 1 - 1e-6F ? 0 : BM_EINVAL;
}
