#include <math.h>

#include "accuracy.h"
#include "exact.h"

double accuracy_least_fpir(size_t probes)
{
	return probes ? -expm1(log(1 - ACCURACY_CONFIDENCE) / (double)probes) : 1;
}

/* How many probes may reach a threshold that holds the rate; it holds it with none. */
static size_t search_most_reached(size_t probes, double fpir)
{
	size_t low = 0, high = probes;

	while (high - low > 1) {
		const size_t middle = low + (high - low) / 2;

		if (exact_at_most(middle, probes, fpir) <= 1 - ACCURACY_CONFIDENCE)
			low = middle;
		else
			high = middle;
	}
	return low;
}

int accuracy_search_threshold(const struct accuracy_strangers *strangers, double fpir, float *out)
{
	size_t reached;

	if (!(fpir < 1) || !(fpir >= accuracy_least_fpir(strangers->probes)))
		return BM_EINVAL;
	reached = search_most_reached(strangers->probes, fpir);
	if (reached >= strangers->n)
		return BM_EINVAL;
	*out = nextafterf(strangers->best[reached], 2);
	return 0;
}
