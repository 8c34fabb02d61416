/* Corrected scores and their scale, on drawn people: some far apart, and some in a crowd. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <string.h>

#include "match/neighbours/neighbours.h"
#include "match/product/product.h"
#include "match/score/score.h"

#define DIM    128
#define PEOPLE 600
#define ALIKE  0.7f

static float templates[PEOPLE][DIM];
static int8_t codes[PEOPLE][DIM];
static float steps[PEOPLE];
static uint64_t people[PEOPLE];

/* Of the first n templates, each of another person. */
static struct neighbours sample_of(size_t n)
{
	struct neighbours sample = {codes[0], steps, people, 0, DIM, ALIKE};

	for (size_t i = 0; i < n; i++)
		neighbours_add(&sample, templates[i], i + 1);
	return sample;
}

/* Strangers score about `crowd`, give or take 0.08. */
static void draw(float out[DIM], float crowd, uint64_t *seed)
{
	out[0] = 0;
	for (size_t i = 1; i < DIM; i++) {
		out[i] = -2;
		for (int j = 0; j < 4; j++) {
			*seed = *seed * UINT64_C(6364136223846793005) +
				UINT64_C(1442695040888963407);
			out[i] += (float)(*seed >> 40) / (1 << 24);
		}
	}
	assert_int_equal(score_normalise(out, DIM), 0);
	out[0] = sqrtf(crowd / (1 - crowd));
	assert_int_equal(score_normalise(out, DIM), 0);
}

/* One person in `every` is of the crowd. */
static struct neighbours draw_sample(size_t n, size_t every)
{
	uint64_t seed = 1;

	for (size_t i = 0; i < n; i++)
		draw(templates[i], i % every ? 0 : 0.25f, &seed);
	return sample_of(n);
}

/* Its thresholds are those of people who are far apart. */
static struct neighbours_scale measure(struct neighbours *sample)
{
	struct neighbours_scale scale = {
		{{1e-1, 0.114f, 0}, {1e-2, 0.205f, 0}, {1e-3, 0.270f, 0}, {1e-4, 0.323f, 0}}, 4};
	struct neighbours_pairs *pairs;

	assert_int_equal(neighbours_pairs_new(sample, templates[0], &pairs), 0);
	assert_int_equal(neighbours_measure(pairs, &scale), 0);
	neighbours_pairs_free(pairs);
	return scale;
}

static float score_of(const struct neighbours *sample, const float *a, const float *b,
		      uint64_t b_is)
{
	return neighbours_score(sample, &(struct neighbours_face){a, NEIGHBOURS_NOBODY},
				&(struct neighbours_face){b, b_is});
}

/* Of people who are not in the sample; without a scale, by their cosines. */
static double rate_of(const struct neighbours *sample, const struct neighbours_scale *scale,
		      float crowd, float threshold)
{
	enum { N = 300 };
	static float faces[N][DIM];
	unsigned matched = 0;
	uint64_t seed = 2;

	for (size_t a = 0; a < N; a++) {
		draw(faces[a], crowd, &seed);
		for (size_t b = 0; b < a; b++)
			matched += score_dot(faces[a], faces[b], DIM) >= threshold &&
				   (!scale ||
				    neighbours_convert(scale, score_of(sample, faces[a], faces[b],
								       0)) >= threshold);
	}
	return matched / (N * (N - 1) / 2.0);
}

/* x and y have a cosine of 0.5. Each has neighbours of its own, at 0.6, and these have 0.3 with the
 * other. */
static void test_follows_the_formula(void **state)
{
	const float x[DIM] = {1}, y[DIM] = {0.5f, sqrtf(0.75f)};
	struct neighbours sample;

	(void)state;
	memset(templates, 0, sizeof(templates));
	for (size_t i = 0; i < 2 * NEIGHBOURS_K; i++) {
		const float *of = i % 2 ? x : y;

		templates[i][0] = 0.6f * of[0];
		templates[i][1] = 0.6f * of[1];
		templates[i][2 + i] = 0.8f;
	}
	sample = sample_of(2 * NEIGHBOURS_K);
	/* Their own cosine explains that fit. */
	assert_float_equal(score_of(&sample, x, y, 0), 0.5f - NEIGHBOURS_DENSITY * 0.6f, 3e-3);
	assert_float_equal(neighbours_correct(0.5f, 0.6f, 0.4f),
			   0.5f - NEIGHBOURS_DENSITY * 0.6f - NEIGHBOURS_FIT * 0.1f, 1e-6);
	assert_true(score_of(&sample, x, y, 0) == score_of(&sample, y, x, 0));
	for (size_t i = 0; i < sample.n; i++)
		neighbours_erase(&sample, i);
	assert_memory_equal(codes[1], (int8_t[DIM]){0}, DIM);
	assert_float_equal(score_of(&sample, x, y, 0), 0.5f, 1e-6);
}

static void test_holds_the_rate_in_a_crowd(void **state)
{
	struct neighbours sample = draw_sample(PEOPLE, 1);
	const struct neighbours_scale scale = measure(&sample);

	(void)state;
	assert_int_equal(scale.n, 3);
	assert_true(rate_of(&sample, NULL, 0.25f, 0.270f) > 0.3);
	assert_in_range(1e4 * rate_of(&sample, &scale, 0.25f, 0.270f), 5, 20);
	/* Beyond what was measured. */
	assert_in_range(1e5 * rate_of(&sample, &scale, 0.25f, 0.323f), 0, 30);
}

static void test_holds_for_a_small_group_and_spares_the_others(void **state)
{
	struct neighbours sample = draw_sample(PEOPLE, 10);
	const struct neighbours_scale scale = measure(&sample);

	(void)state;
	assert_true(rate_of(&sample, &scale, 0.25f, 0.270f) < 3e-3);
	assert_true(rate_of(&sample, &scale, 0, 0.270f) > rate_of(&sample, NULL, 0, 0.270f) / 3);
}

/* Rounding may exchange the last neighbour for the next one, so single pairs differ a little. */
static void test_pairs_are_the_same_by_openblas(void **state)
{
	struct neighbours sample = draw_sample(150, 2);
	struct neighbours_pairs *pairs;

	(void)state;
	for (enum product_choice choice = PRODUCT_ALWAYS; choice <= PRODUCT_NEVER; choice++) {
		product_choose(choice);
		assert_int_equal(neighbours_pairs_new(&sample, templates[0], &pairs), 0);
		for (size_t i = 0; i < sample.n * sample.n; i++) {
			const size_t a = i / sample.n, b = i % sample.n;
			const float exact = score_dot(templates[a], templates[b], DIM);

			assert_true(neighbours_cosine(pairs, a, b) ==
				    truncf(exact * 32000) / 32000);
		}
		neighbours_pairs_free(pairs);
	}
}

static void test_pairs_score_as_decisions_do(void **state)
{
	struct neighbours sample = draw_sample(70, 2);
	struct neighbours_pairs *pairs;
	unsigned alike = 0;

	(void)state;
	assert_int_equal(neighbours_pairs_new(&sample, templates[0], &pairs), 0);
	for (size_t a = 0; a < 20; a++) {
		for (size_t b = a + 1; b < 20; b++) {
			const float score = score_of(&sample, templates[a], templates[b], 0);

			assert_float_equal(neighbours_pair(pairs, a, b), score, 0.03);
			alike += fabsf(neighbours_pair(pairs, a, b) - score) < 1e-3f;
		}
	}
	assert_true(alike > 190 / 2);
	neighbours_pairs_free(pairs);
}

static void blend(const float *a, const float *b, float part, float out[DIM])
{
	for (size_t i = 0; i < DIM; i++)
		out[i] = (1 - part) * a[i] + part * b[i];
	assert_int_equal(score_normalise(out, DIM), 0);
}

static void test_own_pictures_are_no_neighbours(void **state)
{
	struct neighbours sample = draw_sample(100, PEOPLE);
	float x[DIM], y[DIM], other[DIM], before;
	uint64_t seed = 3;

	(void)state;
	draw(x, 0, &seed);
	draw(other, 0, &seed);
	blend(x, other, 0.65f, y);
	before = score_of(&sample, x, y, 7000);
	/* Under another name, and like the probe alone. */
	neighbours_add(&sample, x, 5000);
	/* Under the own name, and not much like either. */
	draw(other, 0, &seed);
	blend(y, other, 0.6f, other);
	neighbours_add(&sample, other, 7000);
	assert_true(score_of(&sample, x, y, 7000) == before);
	assert_true(score_of(&sample, x, y, NEIGHBOURS_NOBODY) < before);
}

static void test_a_person_counts_once(void **state)
{
	struct neighbours sample = draw_sample(100, PEOPLE);
	struct neighbours_pairs *pairs;

	(void)state;
	people[9] = people[8];
	/* 1 and 2 are unlike each other, and both like 3. */
	blend(templates[1], templates[2], 0.6f, templates[2]);
	blend(templates[1], templates[2], 0.5f, templates[3]);
	assert_true(score_dot(templates[1], templates[2], DIM) < ALIKE);
	assert_int_equal(neighbours_pairs_new(&sample, templates[0], &pairs), 0);
	assert_int_equal(neighbours_count(&sample), 97);
	assert_true(people[1] && !people[2] && !people[3] && people[8] && !people[9]);
	assert_true(isnan(neighbours_pair(pairs, 1, 2)));
	neighbours_pairs_free(pairs);
}

static void test_few_people_have_no_scale(void **state)
{
	(void)state;
	for (size_t n = 1; n <= 64; n *= 4) {
		struct neighbours sample = draw_sample(n, 1);

		assert_int_equal(measure(&sample).n, 0);
	}
}

static void test_converts_between_and_beyond_points(void **state)
{
	const struct neighbours_scale scale = {
		{{1e-1, 0.1f, 0}, {1e-2, 0.2f, 0.1f}, {1e-3, 0.4f, 0.2f}}, 3};
	static const float expected[][2] = {
		{-0.1f, -0.05f}, {0, 0.1f}, {0.05f, 0.15f}, {0.15f, 0.3f}, {0.4f, 0.7f}};

	(void)state;
	for (size_t i = 0; i < sizeof(expected) / sizeof(expected[0]); i++)
		assert_float_equal(neighbours_convert(&scale, expected[i][0]), expected[i][1],
				   1e-6);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_follows_the_formula),
		cmocka_unit_test(test_holds_the_rate_in_a_crowd),
		cmocka_unit_test(test_holds_for_a_small_group_and_spares_the_others),
		cmocka_unit_test(test_pairs_are_the_same_by_openblas),
		cmocka_unit_test(test_pairs_score_as_decisions_do),
		cmocka_unit_test(test_own_pictures_are_no_neighbours),
		cmocka_unit_test(test_a_person_counts_once),
		cmocka_unit_test(test_few_people_have_no_scale),
		cmocka_unit_test(test_converts_between_and_beyond_points),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
