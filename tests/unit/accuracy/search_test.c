/* Strictness of searches: what samples say is held against distributions that are known. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdlib.h>

#include "match/accuracy/accuracy.h"

#define REFERENCES 1e6
/* How scores of strangers are spread, as faces give them. */
#define SPREAD 0.077

/* Newcombe, Statistics in Medicine 17 (1998), table I, method 5. */
static void test_interval_of_clopper_and_pearson(void **state)
{
	static const struct {
		uint64_t k, n;
		double low, high;
	} published[] = {
		{81, 263, 0.2527, 0.3676},
		{15, 148, 0.0578, 0.1617},
		{0, 20, 0, 0.1684},
		{1, 29, 0.0009, 0.1776},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(published) / sizeof(published[0]); i++) {
		struct accuracy_rate r = accuracy_exact_share(published[i].k, published[i].n);

		assert_float_equal(r.low, published[i].low, 5e-5);
		assert_float_equal(r.high, published[i].high, 5e-5);
	}
	assert_float_equal(accuracy_exact_share(20, 20).high, 1, 0);
	assert_float_equal(accuracy_exact_share(0, 0).high, 1, 0);
}

/* The share of strangers whose best of so many normal scores is above this one. */
static double normal_above(double score)
{
	return -expm1(REFERENCES * log1p(-erfc(score / SPREAD / sqrt(2)) / 2));
}

/* Returns the score that this share of them is above. Newton's method starts beyond it. */
static double normal_quantile(double share)
{
	const double tail = -2 * expm1(log1p(-share) / REFERENCES);
	double x = sqrt(-log(tail));

	for (int i = 0; i < 4; i++) {
		const double found = erfc(x);

		x += log(found / tail) * found * exp(x * x) / M_2_SQRTPI;
	}
	return x * SPREAD * sqrt(2);
}

/* The same for a tail that is heavier than any exponential one: look-alikes. */
static double heavy_quantile(double share)
{
	return fmin(0.35 + 0.12 * (pow(share, -0.1) - 1), 1);
}

static int by_score(const void *a, const void *b)
{
	const float x = *(const float *)a, y = *(const float *)b;

	return (x < y) - (x > y);
}

static struct accuracy_strangers draw(double (*quantile)(double), size_t n, unsigned *seed,
				      float *room)
{
	for (size_t i = 0; i < n; i++)
		room[i] = (float)quantile((rand_r(seed) + 0.5) / ((double)RAND_MAX + 1));
	qsort(room, n, sizeof(*room), by_score);
	return (struct accuracy_strangers){room, n, n};
}

/* The true rate is above the target in one draw of twenty at most, and not much more seldom. */
static void test_thresholds_hold_their_target(void **state)
{
	static const double targets[] = {0.3, 0.05, 0.01};
	const unsigned draws = 1000;
	float room[400], threshold;
	unsigned seed = 1;

	(void)state;
	for (size_t t = 0; t < 3; t++) {
		unsigned failed = 0;

		for (unsigned i = 0; i < draws; i++) {
			const struct accuracy_strangers s = draw(normal_quantile, 400, &seed, room);

			assert_int_equal(accuracy_search_threshold(&s, targets[t], &threshold), 0);
			failed += normal_above((double)threshold) > targets[t];
		}
		assert_in_range(failed, draws / 100, draws * 65 / 1000);
	}
}

static void test_refuses_what_probes_cannot_show(void **state)
{
	unsigned seed = 2;
	float room[3000], threshold;
	struct accuracy_strangers s = draw(normal_quantile, 3000, &seed, room);
	const double least = accuracy_least_fpir(3000);

	(void)state;
	assert_float_equal(least, 3.0 / 3000, 3e-6);
	assert_int_equal(accuracy_search_threshold(&s, least, &threshold), 0);
	/* No probe reaches it. */
	assert_true(threshold > room[0]);
	assert_int_equal(accuracy_search_threshold(&s, least * 0.999, &threshold), BM_EINVAL);
	assert_int_equal(accuracy_search_threshold(&s, NAN, &threshold), BM_EINVAL);
	assert_int_equal(accuracy_search_threshold(&s, 1, &threshold), BM_EINVAL);
	/* What was left out is not made up. */
	s.n = 100;
	assert_int_equal(accuracy_search_threshold(&s, 0.02, &threshold), 0);
	assert_int_equal(accuracy_search_threshold(&s, 0.1, &threshold), BM_EINVAL);
	s.n = s.probes = 0;
	assert_int_equal(accuracy_search_threshold(&s, 0.5, &threshold), BM_EINVAL);
}

/* How many limits are below the true quantile; on average they are not far above it. */
static unsigned extrapolate(double (*quantile)(double), double fpir, unsigned draws)
{
	const double truth = quantile(fpir);
	struct accuracy_beyond beyond;
	unsigned failed = 0, stated = 0, seed = 3;
	static float room[3000];
	double sum = 0;

	for (unsigned i = 0; i < draws; i++) {
		const struct accuracy_strangers s = draw(quantile, 3000, &seed, room);

		/* A limit that no score can reach states nothing. */
		if (accuracy_extrapolate(&s, fpir, &beyond))
			continue;
		assert_true(beyond.limit > beyond.estimate);
		failed += (double)beyond.limit < truth;
		sum += (double)beyond.limit;
		stated++;
	}
	assert_in_range(stated, draws * 3 / 4, draws);
	assert_true(sum < 1.3 * truth * stated);
	return failed;
}

static void test_extrapolates_on_the_strict_side(void **state)
{
	const unsigned draws = 40;

	(void)state;
	assert_in_range(extrapolate(normal_quantile, 1e-4, draws), 0, draws * 5 / 100);
	assert_in_range(extrapolate(normal_quantile, 1.1e-5, draws), 0, draws * 5 / 100);
	assert_in_range(extrapolate(heavy_quantile, 1e-4, draws), 0, draws * 15 / 100);
	assert_in_range(extrapolate(heavy_quantile, 1.1e-5, draws), 0, draws * 15 / 100);
}

static void test_extrapolates_so_far_alone(void **state)
{
	struct accuracy_beyond beyond;
	unsigned seed = 4;
	static float room[3000];
	struct accuracy_strangers s = draw(normal_quantile, 3000, &seed, room);

	(void)state;
	assert_int_equal(accuracy_extrapolate(&s, 9e-6, &beyond), BM_EINVAL);
	/* Mates among the strangers: every hundredth is enrolled twice. */
	for (size_t i = 0; i < 30; i++)
		room[i] = 0.95F - 0.01F * (float)i;
	assert_int_equal(accuracy_extrapolate(&s, 2e-5, &beyond), BM_EINVAL);
	s.n = s.probes = ACCURACY_TAIL_PROBES - 1;
	assert_int_equal(accuracy_extrapolate(&s, 1e-3, &beyond), BM_EINVAL);
	/* All alike: there is no tail. */
	for (size_t i = 0; i < 3000; i++)
		room[i] = 0.3F;
	s.n = s.probes = 3000;
	assert_int_equal(accuracy_extrapolate(&s, 1e-4, &beyond), BM_EINVAL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_interval_of_clopper_and_pearson),
		cmocka_unit_test(test_thresholds_hold_their_target),
		cmocka_unit_test(test_refuses_what_probes_cannot_show),
		cmocka_unit_test(test_extrapolates_on_the_strict_side),
		cmocka_unit_test(test_extrapolates_so_far_alone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
