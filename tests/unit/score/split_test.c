/* Split heads: no kernel loses a row, even to the worst probe, and the bounds exclude something. */
#include <math.h>

#include "inputs.h"
#include "match/score/score.h"
#include "wide.h"

#define DIM    128
#define ROWS   1100 /* more than a span, and no whole number of blocks */
#define BLOCKS ((ROWS + SIGN_BLOCK - 1) / SIGN_BLOCK)

static struct code_axes *axes;
static float templates[ROWS][DIM];
static uint8_t *plane, *columns; /* the same heads, split and not */

static float draw_value(size_t i)
{
	const double sum = (double)(draw() % 1000 + draw() % 1000 + draw() % 1000) - 1498.5;

	return (float)(sum / 500 * sqrt((1.5 - (double)i / DIM) / DIM));
}

static void draw_template(float *out)
{
	for (size_t i = 0; i < DIM; i++)
		out[i] = draw_value(i) + (i ? 0 : 0.2f);
	assert_int_equal(score_normalise(out, DIM), 0);
}

/* The axes are set by hand, because only x86-64 finds that many by itself. */
static int setup(void **state)
{
	(void)state;
	axes = allocate(sizeof(*axes));
	axes->dim = DIM;
	axes->n = DIM - 1;
	for (size_t i = 0; i < DIM; i++) {
		axes->axes[i * DIM + i] = i < axes->n;
		axes->step[i] = 0.335f * sqrtf((1.5f - (float)i / DIM) / DIM);
	}
	axes->mean[0] = 0.2f;
	axes->mean[DIM - 1] = 0.05f;
	for (size_t row = 0; row < ROWS; row++)
		draw_template(templates[row]);
	/* These fit no code. */
	memset(templates[70], 0, sizeof(templates[70]));
	templates[70][5] = 1;
	templates[1090][0] = NAN;
	columns = allocate(code_plane_bytes(axes, ROWS));
	code_head_encode(axes, *templates, 0, ROWS, columns);
	code_axes_split(axes);
	assert_true(axes->is_split);
	plane = allocate(code_plane_bytes(axes, ROWS));
	code_head_encode(axes, *templates, 0, ROWS, plane);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	free(columns);
	free(plane);
	free(axes);
	return 0;
}

struct probes {
	struct code_head heads[CODE_MAX_PROBES];
	struct head_query queries[CODE_MAX_PROBES];
	struct split_query splits[CODE_MAX_PROBES];
	uint64_t masks[CODE_MAX_PROBES * BLOCKS];
};

/* The product of two heads may be below their score by the slack of code.c. */
static void aim(struct probes *probes, size_t p, const float *vector, double bar)
{
	struct code_head *head = &probes->heads[p];

	bar -= 1.5e-4;
	code_head_init(head, axes, vector);
	probes->queries[p] =
		(struct head_query){head, (uint16_t)(int32_t)floor(head->base + head->scale * bar)};
	split_aim(head, bar, &probes->splits[p]);
}

static void wide_split(const uint8_t *heads, size_t blocks, const struct head_query *queries,
		       const struct split_query *splits, size_t m, uint64_t *masks)
{
	const size_t done = split_batch(heads, blocks, queries, m, masks);

	portable_split(heads, blocks, queries + done, splits + done, m - done,
		       masks + done * blocks);
}

/* Returns the usable kernels one by one, and then the wide one. */
static const struct code_kernel *next_kernel(size_t *k)
{
	static const struct code_kernel wide = {.split = wide_split};

	while (score_kernel_at(*k) && !score_kernel_at(*k)->usable())
		++*k;
	if (score_kernel_at(*k))
		return score_kernel_at((*k)++)->codes;
	return score_kernel_at((*k)++ - 1) ? &wide : NULL;
}

/* The test of four bits on the heads that are not split, with the distances as coarse. */
static void pass_by_four_bits(const struct head_query *query, size_t blocks, uint64_t *masks)
{
	uint8_t block[SIGN_BLOCK * (DIM / 2 + 2)];
	uint16_t misses[SIGN_BLOCK];

	for (size_t b = 0; b < blocks; b++) {
		memcpy(block, columns + b * sizeof(block), sizeof(block));
		memcpy(misses, block, sizeof(misses));
		for (size_t row = 0; row < SIGN_BLOCK; row++) {
			if (misses[row] != HEAD_UNFIT)
				misses[row] = (uint16_t)((misses[row] + 127) & ~127);
		}
		memcpy(block, misses, sizeof(misses));
		portable_heads(block, 1, 0, query, 1, &masks[b]);
	}
}

static void kernels_make_one_of_both_tests(void **state)
{
	struct probes *probes = allocate(sizeof(*probes));
	uint64_t by_tables[BLOCKS], by_four[BLOCKS];
	const struct code_kernel *kernel;
	size_t passed = 0;
	float vector[DIM];

	(void)state;
	for (size_t round = 0; round < 48; round++) {
		const size_t m = 1 + round % CODE_MAX_PROBES, blocks = BLOCKS - round % 17;

		for (size_t p = 0; p < m; p++) {
			const float *mate = templates[draw() % 70];

			draw_template(vector);
			for (size_t i = 0; i < DIM; i++)
				vector[i] += mate[i];
			assert_int_equal(score_normalise(vector, DIM), 0);
			aim(probes, p, vector, 0.2 + (double)(draw() % 500) / 1000);
		}
		for (size_t k = 0; (kernel = next_kernel(&k));) {
			kernel->split(plane, blocks, probes->queries, probes->splits, m,
				      probes->masks);
			for (size_t p = 0; p < m; p++) {
				const uint64_t *got = probes->masks + p * blocks;

				portable_split(plane, blocks, &probes->queries[p],
					       &probes->splits[p], 1, by_tables);
				pass_by_four_bits(&probes->queries[p], blocks, by_four);
				if (memcmp(got, by_tables, blocks * sizeof(*got)) != 0)
					assert_memory_equal(got, by_four, blocks * sizeof(*got));
				assert_true(got[1] >> (70 - SIGN_BLOCK) & 1);
				passed += got[0] != 0;
			}
		}
	}
	assert_true(passed > 400);
	free(probes);
}

/* Turns a row away from what some of its bits stand for, until their cosine is t. */
static void turn_away(size_t row, unsigned bits, double t, float *out)
{
	const uint8_t *block = columns + row / SIGN_BLOCK * head_block_bytes(DIM);
	const float *x = templates[row];
	float code[DIM], along;

	for (size_t i = 0; i < DIM; i++) {
		const unsigned step =
			block[128 * (1 + i / 4) + 2 * (row % SIGN_BLOCK) + i % 2] >> (i & 2) * 2 &
			15;

		code[i] = axes->mean[i] + ((float)(step & bits) - (float)bits / 2) * axes->step[i];
	}
	code[DIM - 1] = copysignf(code[DIM - 1], x[DIM - 1]);
	along = score_dot(code, x, DIM);
	for (size_t i = 0; i < DIM; i++)
		code[i] -= along * x[i];
	assert_int_equal(score_normalise(code, DIM), 0);
	for (size_t i = 0; i < DIM; i++)
		out[i] = (float)(t * x[i] - sqrt(1 - t * t) * code[i]);
	assert_int_equal(score_normalise(out, DIM), 0);
}

/* Such a probe leaves a bound no room to spare: the row passes at its score, but not far above. */
static void never_loses_the_worst_row(void **state)
{
	struct probes *probes = allocate(sizeof(*probes));
	const struct code_kernel *kernel;
	float vector[DIM];

	(void)state;
	for (size_t row = 1; row < ROWS; row += 5) {
		const double t = row % 2 ? 0.55 : 0.001 + (double)(draw() % 1000) / 1001;

		for (size_t p = 0; p < 4; p++) {
			turn_away(row, p % 2 ? 15 : 12, t, vector);
			aim(probes, p, vector,
			    fmin(score_dot(vector, templates[row], DIM) + (p == 3 ? 0.12 : 0), 1));
		}
		for (size_t k = 0; (kernel = next_kernel(&k));) {
			for (size_t m = 2; m <= 4; m += 2) {
				kernel->split(plane, BLOCKS, probes->queries, probes->splits, m,
					      probes->masks);
				for (size_t p = 0; p < m && (p < 3 || t < 0.7); p++)
					assert_int_equal(probes->masks[p * BLOCKS + row / 64] >>
									 row % 64 &
								 1,
							 p < 3);
			}
		}
	}
	free(probes);
}

/* A sum far above its cut must not wrap around. */
static void keeps_the_same_face_at_any_bar(void **state)
{
	struct probes *probes = allocate(sizeof(*probes));

	(void)state;
	for (size_t row = 0; row < 1090; row++) {
		aim(probes, 0, templates[row], row % 2 ? 0.001 : 1);
		portable_split(plane + split_high_at(row / 1024 * SPLIT_SPAN), row % 1024 / 64 + 1,
			       probes->queries, probes->splits, 1, probes->masks);
		assert_true(probes->masks[row % 1024 / 64] >> row % 64 & 1);
	}
	free(probes);
}

/* Returns the rows that the high bits alone leave to 20 strangers. The other test is switched off.
 */
static size_t count_left(const uint8_t *heads)
{
	struct probes *probes = allocate(sizeof(*probes));
	size_t left = 0;
	float vector[DIM];

	for (size_t round = 0; round < 20; round++) {
		draw_template(vector);
		aim(probes, 0, vector, 0.55);
		probes->splits->low_cut -= (uint16_t)(0.8 * probes->heads->scale);
		portable_split(heads, BLOCKS, probes->queries, probes->splits, 1, probes->masks);
		for (size_t b = 0; b + 1 < BLOCKS; b++)
			left += (size_t)__builtin_popcountll(probes->masks[b]);
	}
	free(probes);
	return left;
}

static void high_bits_exclude_strangers_and_erased_rows(void **state)
{
	uint8_t *erased = allocate(code_plane_bytes(axes, ROWS));

	(void)state;
	assert_in_range(count_left(plane), 20 * ROWS / 100, 20 * ROWS / 8);
	for (size_t row = 0; row < ROWS; row++)
		code_plane_erase(axes, row, erased);
	assert_int_equal(count_left(erased), 0);
	free(erased);
}

static void erases_a_row_and_no_other(void **state)
{
	const size_t len = code_plane_bytes(axes, ROWS);
	uint8_t *erased = memcpy(allocate(len), plane, len), *without = allocate(len);

	(void)state;
	for (size_t row = 0; row < ROWS; row++) {
		code_plane_erase(axes, row, without);
		if (row % 3)
			code_plane_erase(axes, row, erased);
		else
			code_head_encode(axes, templates[row], row, 1, without);
	}
	assert_memory_equal(erased, without, len);
	free(without);
	free(erased);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(kernels_make_one_of_both_tests),
		cmocka_unit_test(never_loses_the_worst_row),
		cmocka_unit_test(keeps_the_same_face_at_any_bar),
		cmocka_unit_test(high_bits_exclude_strangers_and_erased_rows),
		cmocka_unit_test(erases_a_row_and_no_other),
	};

	if (score_init(NULL))
		return 1;
	seed = 5;
	return cmocka_run_group_tests(tests, setup, teardown);
}
