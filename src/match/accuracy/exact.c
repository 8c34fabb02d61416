#include <assert.h>
#include <math.h>

#include "accuracy.h"
#include "exact.h"

#define EPSILON 1e-15
#define TINY    1e-300

/* The continued fraction of the incomplete beta function (DLMF 8.17.22), by Lentz's method. */
static double beta_fraction(double a, double b, double x)
{
	double c = 1, d = 1 - (a + b) * x / (a + 1), value;

	d = 1 / (fabs(d) < TINY ? TINY : d);
	value = d;
	for (int m = 1; m < 100000; m++) {
		const double even = m * (b - m) * x / ((a + 2 * m - 1) * (a + 2 * m));
		const double odd = -(a + m) * (a + b + m) * x / ((a + 2 * m) * (a + 2 * m + 1));
		double change;

		d = 1 + even * d;
		c = 1 + even / c;
		d = 1 / (fabs(d) < TINY ? TINY : d);
		c = fabs(c) < TINY ? TINY : c;
		value *= c * d;
		d = 1 + odd * d;
		c = 1 + odd / c;
		d = 1 / (fabs(d) < TINY ? TINY : d);
		c = fabs(c) < TINY ? TINY : c;
		change = c * d;
		value *= change;
		if (fabs(change - 1) < EPSILON)
			break;
	}
	return value;
}

/* The regularised incomplete beta function. */
static double beta_share(double a, double b, double x)
{
	int sign;
	double front;

	if (x <= 0 || x >= 1)
		return x >= 1;
	front = exp(lgamma_r(a + b, &sign) - lgamma_r(a, &sign) - lgamma_r(b, &sign) + a * log(x) +
		    b * log1p(-x));
	/* It converges fast on this side of the mean alone. */
	if (x < (a + 1) / (a + b + 2))
		return front * beta_fraction(a, b, x) / a;
	return 1 - front * beta_fraction(b, a, 1 - x) / b;
}

double exact_at_most(uint64_t k, uint64_t n, double p)
{
	return k >= n ? 1 : beta_share((double)(n - k), (double)k + 1, 1 - p);
}

/* The rate at which k or fewer of n come with this chance. */
static double exact_rate(uint64_t k, uint64_t n, double chance)
{
	double low = 0, high = 1;

	while (high - low > 1e-12 * high) {
		const double middle = (low + high) / 2;

		if (exact_at_most(k, n, middle) > chance)
			low = middle;
		else
			high = middle;
	}
	return high;
}

struct accuracy_rate accuracy_exact_share(uint64_t k, uint64_t n)
{
	const double tail = (1 - ACCURACY_CONFIDENCE) / 2;

	assert(k <= n);
	if (!n)
		return (struct accuracy_rate){.high = 1};
	return (struct accuracy_rate){
		.rate = (double)k / (double)n,
		.low = k ? exact_rate(k - 1, n, 1 - tail) : 0,
		.high = k < n ? exact_rate(k, n, tail) : 1,
	};
}
