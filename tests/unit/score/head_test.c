/* Tier: full */
/* Heads: every kernel finds the rows the portable one finds, and no row is lost by any axes. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "inputs.h"
#include "match/score/code_planes.h"
#include "match/score/score.h"
#include "wide.h"

#define ROWS   700
#define PROBES 11

static void compare_kernel(const struct code_kernel *kernel, size_t n, size_t blocks, size_t m)
{
	uint64_t want[CODE_MAX_PROBES * SIGN_BLOCKS_AT_ONCE + 1];
	uint64_t got[CODE_MAX_PROBES * SIGN_BLOCKS_AT_ONCE + 1];
	struct code_head *heads = allocate(m * sizeof(*heads));
	uint8_t *plane = allocate(blocks * head_block_bytes(n));
	struct head_query queries[CODE_MAX_PROBES];

	for (size_t i = 0; i < blocks * head_block_bytes(n); i++)
		plane[i] = (uint8_t)(draw() % 4 ? draw() : UINT8_MAX);
	for (size_t p = 0; p < m; p++) {
		heads[p].n = n;
		heads[p].scale = (uint16_t)(draw() % (HEAD_MAX_SCALE + 1));
		for (size_t i = 0; i < n; i++)
			heads[p].pairs[i / 2][i % 2] = heads[p].pairs[i / 2][i % 2 + 2] =
				(int8_t)(draw() % 8 ? (int)(draw() % 255) - INT8_MAX : INT8_MAX);
		queries[p] = (struct head_query){&heads[p], (uint16_t)draw()};
	}
	memset(want, 0x33, sizeof(want));
	memset(got, 0x33, sizeof(got));
	portable_heads(plane, blocks, head_block_bytes(n), queries, m, want);
	kernel->heads(plane, blocks, head_block_bytes(n), queries, m, got);
	assert_memory_equal(got, want, sizeof(want));
	free(plane);
	free(heads);
}

static void wide_heads(const uint8_t *plane, size_t blocks, size_t stride,
		       const struct head_query *queries, size_t m, uint64_t *masks)
{
	assert_int_equal(head_batch(plane, blocks, stride, queries, m, masks), m);
}

static void wide_batches_equal_portable(void **state)
{
	(void)state;
	for (size_t n = 4; n <= CODE_MAX_HEAD; n += 36)
		for (size_t m = 4; m <= CODE_MAX_PROBES; m += 4)
			compare_kernel(&(struct code_kernel){.heads = wide_heads}, n, m / 4, m);
}

static void kernels_equal_portable(void **state)
{
	(void)state;
	for (size_t k = 0; score_kernel_at(k); k++) {
		if (!score_kernel_at(k)->usable())
			continue;
		for (size_t n = 4; n <= CODE_MAX_HEAD; n += 4 + n / 8 * 4)
			for (size_t blocks = 1; blocks <= SIGN_BLOCKS_AT_ONCE; blocks++)
				for (size_t m = 1; m <= CODE_MAX_PROBES; m++)
					compare_kernel(score_kernel_at(k)->codes, n, blocks, m);
	}
}

/* Templates whose variances fall to nothing over so many dimensions, under a rotation. */
static void draw_templates(float *out, size_t n, size_t dim, double axes)
{
	for (size_t k = 0; k < n; k++, out += dim) {
		for (size_t i = 0; i < dim; i++) {
			double uniform = (double)draw() / 0x1p30 - 1;

			out[i] = (float)(uniform * sqrt(fmax(0, 1 - (double)i / axes)));
		}
		for (size_t half = 1; half < dim; half *= 2)
			for (size_t i = 0; i < dim; i++) {
				float a = out[i], b = i & half ? 0 : out[i + half];

				if (i & half)
					continue;
				out[i] = a + b;
				out[i + half] = a - b;
			}
		assert_int_equal(score_normalise(out, dim), 0);
	}
}

/* Mates of the first templates among the others, at any cosine. */
static void plant_mates(float *templates, size_t dim)
{
	for (size_t k = ROWS / 2; k < ROWS; k += 3) {
		const float *mate = templates + k % PROBES * dim;
		float weight = (float)(draw() % 3000) / 1000;

		for (size_t i = 0; i < dim; i++)
			templates[k * dim + i] += weight * mate[i];
		assert_int_equal(score_normalise(templates + k * dim, dim), 0);
	}
}

static bool is_found(const struct code_query *query, size_t row)
{
	for (size_t i = 0; i < query->n; i++) {
		if (query->rows[i] == row)
			return true;
	}
	return false;
}

struct scanned {
	struct code_segment segment;
	struct code_probe probes[PROBES];
	struct code_head heads[PROBES];
	uint16_t rows[PROBES][ROWS];
};

/* Each bar is to the bit what some row scores. Returns the share that heads left. */
static double find_all(const struct code_axes *axes, const float *templates)
{
	size_t dim = axes->dim, signs = code_sign_bytes(ROWS, dim);
	uint8_t *codes = allocate(signs + code_nibble_bytes(ROWS, dim));
	uint8_t *heads = allocate(code_head_bytes(ROWS, axes->n));
	struct scanned *s = allocate(sizeof(*s));
	uint64_t seen = 0, left = 0;

	code_encode(templates, 0, ROWS, dim, codes, codes + signs);
	for (size_t first = 0; first < ROWS; first += 64)
		code_head_encode(axes, templates + first * dim, first,
				 ROWS - first < 64 ? ROWS - first : 64, heads);
	s->segment = (struct code_segment){codes, codes + signs, NULL, ROWS, heads, NULL};
	for (size_t round = 0; round < 20; round++) {
		struct code_query queries[PROBES];

		for (size_t p = 0; p < PROBES; p++) {
			const float *probe = templates + p * dim;
			size_t like = ROWS / 2 + draw() % (ROWS / 2);

			code_probe_init(&s->probes[p], probe, dim);
			code_head_init(&s->heads[p], axes, probe);
			queries[p] = (struct code_query){
				.probe = &s->probes[p],
				.head = &s->heads[p],
				.bar = fmaxf(score_dot(probe, templates + like * dim, dim), 0.3f),
				.rows = s->rows[p]};
		}
		code_scan(&s->segment, queries, PROBES);
		for (size_t p = 0; p < PROBES; p++) {
			for (size_t row = 0; row < ROWS; row++) {
				if (score_dot(templates + p * dim, templates + row * dim, dim) >=
				    queries[p].bar)
					assert_true(is_found(&queries[p], row));
			}
			seen += queries[p].seen;
			left += queries[p].by_signs;
		}
	}
	free(s);
	free(heads);
	free(codes);
	return (double)left / (double)seen;
}

/* From nearly one direction to all alike; by the axes that are found, and by any others. */
static void no_row_is_lost(void **state)
{
	static const double spreads[] = {1.5, 6, 40, 150, 225, 400, 1e9};
	static const size_t dims[] = {16, 64, 128, 256, 512};
	struct code_axes *axes = allocate(sizeof(*axes));
	float *templates = allocate(ROWS * 512 * sizeof(float));

	(void)state;
	for (size_t i = 0; i < sizeof(spreads) / sizeof(spreads[0]) * 5; i++) {
		size_t dim = dims[i % 5];

		draw_templates(templates, ROWS, dim, spreads[i / 5]);
		plant_mates(templates, dim);
		assert_int_equal(code_axes_find(axes, templates, ROWS, dim), 0);
		if (axes->n)
			find_all(axes, templates);
		memset(axes->axes, 0, sizeof(axes->axes));
		axes->n = 3 + draw() % (dim < CODE_MAX_HEAD ? dim / 4 : 64) * 4;
		for (size_t axis = 0; axis < axes->n; axis++)
			axes->axes[axis * dim + dim - 1 - axis] = 1;
		for (size_t at = 0; at <= axes->n; at++) {
			axes->mean[at] = at == axes->n ? 0.7f : (float)(draw() % 100) / 4000;
			axes->step[at] = (float)(10 + draw() % 100) / 100 / sqrtf((float)dim);
		}
		find_all(axes, templates);
	}
	free(templates);
	free(axes);
}

/* As faces are spread, heads leave few rows; where all directions are alike, there are none. */
static void axes_are_found_where_they_pay(void **state)
{
	struct code_axes *axes = allocate(sizeof(*axes));
	float *templates = allocate(4 * ROWS * 512 * sizeof(float));

	(void)state;
	draw_templates(templates, 4 * ROWS, 512, 225);
	assert_int_equal(code_axes_find(axes, templates, 4 * ROWS, 512), 0);
	assert_true(axes->n > 100 && axes->n < 225);
	assert_true(find_all(axes, templates) < 0.1);
	draw_templates(templates, 4 * ROWS, 512, 1e9);
	assert_int_equal(code_axes_find(axes, templates, 4 * ROWS, 512), 0);
	assert_int_equal(axes->n, 0);
	memset(templates, 0, ROWS * 512 * sizeof(float));
	assert_int_equal(code_axes_find(axes, templates, ROWS, 512), 0);
	assert_int_equal(axes->n, 0);
	free(templates);
	free(axes);
}

/* SFace's templates use all of their 128 dimensions. */
static void short_templates_get_all_axes(void **state)
{
	struct code_axes *axes = allocate(sizeof(*axes));
	float *templates = allocate(4 * ROWS * 128 * sizeof(float));

	(void)state;
	draw_templates(templates, 4 * ROWS, 128, 1e9);
	assert_int_equal(code_axes_find(axes, templates, 4 * ROWS, 128), 0);
	assert_int_equal(axes->n, code_has_full_heads(128) ? 127 : 0);
	if (axes->n)
		assert_true(find_all(axes, templates) < 0.05);
	free(templates);
	free(axes);
}

/* The worst probe for a row points to where its steps miss it: the bound has no room to spare. */
static void never_loses_the_worst_row(void **state)
{
	struct code_axes *axes = allocate(sizeof(*axes));
	float *templates = allocate(ROWS * 512 * sizeof(float)), probe[512];
	struct code_head head;
	uint64_t mask;
	uint8_t *plane;

	(void)state;
	draw_templates(templates, ROWS, 512, 150);
	assert_int_equal(code_axes_find(axes, templates, ROWS, 512), 0);
	plane = allocate(code_head_bytes(1, axes->n));
	for (const float *row = templates; row < templates + ROWS * 512; row += 512) {
		struct head_query query = {&head, 0};

		code_head_encode(axes, row, 0, 1, plane);
		for (size_t d = 0; d < 512; d++)
			probe[d] = 0.02f * row[d];
		for (size_t i = 0; i < axes->n; i++) {
			const int step = plane[128 * (1 + i / 4) + i % 2] >> (i & 2) * 2 & 15;
			const float *axis = axes->axes + i * 512;
			const float miss = score_dot(axis, row, 512) - axes->mean[i] -
					   ((float)step - 7.5f) * axes->step[i];

			for (size_t d = 0; d < 512; d++)
				probe[d] += miss * axis[d];
		}
		assert_int_equal(score_normalise(probe, 512), 0);
		code_head_init(&head, axes, probe);
		for (int above = 0; above < 2; above++) {
			query.cut = (uint16_t)(int32_t)floor(
				head.base +
				head.scale * (score_dot(probe, row, 512) + 0.1 * above));
			score_kernel()->codes->heads(plane, 1, 0, &query, 1, &mask);
			assert_int_equal(mask & 1, !above);
		}
	}
	free(plane);
	free(templates);
	free(axes);
}

/* A row that is no template, or nearly all on one axis, is left to the next stage. */
static void odd_rows_are_kept(void **state)
{
	struct code_axes *axes = allocate(sizeof(*axes));
	uint64_t mask;
	float rows[3][64] = {{1}, {0}, {NAN}}, probe[64];
	struct code_head head;

	(void)state;
	axes->dim = 64;
	axes->n = 31;
	for (size_t i = 0; i < axes->n; i++)
		axes->axes[i * 64 + i] = 1;
	for (size_t i = 0; i <= axes->n; i++)
		axes->step[i] = 0.04f;
	for (size_t i = 0; i < 64; i++)
		probe[i] = 0.125f;
	for (size_t k = 0; score_kernel_at(k); k++) {
		uint8_t *plane = allocate(code_head_bytes(3, axes->n));
		struct head_query query = {&head, 0};

		if (score_kernel_at(k)->usable()) {
			code_head_init(&head, axes, probe);
			query.cut = (uint16_t)(int32_t)(head.base + 0.9 * head.scale);
			code_head_encode(axes, rows[0], 0, 3, plane);
			score_kernel_at(k)->codes->heads(plane, 1, 0, &query, 1, &mask);
			assert_int_equal(mask & 7, 7);
		}
		free(plane);
	}
	free(axes);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(kernels_equal_portable),
		cmocka_unit_test(wide_batches_equal_portable),
		cmocka_unit_test(no_row_is_lost),
		cmocka_unit_test(axes_are_found_where_they_pay),
		cmocka_unit_test(short_templates_get_all_axes),
		cmocka_unit_test(never_loses_the_worst_row),
		cmocka_unit_test(odd_rows_are_kept),
	};

	if (score_init(NULL))
		return 1;
	seed = 5;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
