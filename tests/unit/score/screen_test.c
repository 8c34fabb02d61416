/* A screen reports every pair that reaches its bar, few others, and the same with every kernel. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "match/score/score.h"
#include "match/score/screen.h"

#define ROWS   150
#define PROBES 70

static float rows[ROWS * SCREEN_MAX_DIM], probes[PROBES * SCREEN_MAX_DIM];
static _Alignas(CODE_ALIGN) uint8_t planes[2][2 * ROWS * SCREEN_MAX_DIM];
static const uint64_t live[] = {~UINT64_C(0) << 16, ~UINT64_C(4), ~UINT64_C(0)};

static void draw(float *v, size_t dim, unsigned short seed[3])
{
	for (size_t i = 0; i < dim; i++)
		v[i] = (float)(erand48(seed) + erand48(seed) + erand48(seed) - 1.5);
	assert_int_equal(score_normalise(v, dim), 0);
}

/* A probe with the cosine t to a row, turned straight away from the row's code: the worst case. */
static void turn_away(float *probe, size_t row, size_t dim, float t)
{
	const uint8_t *code =
		planes[1] + code_nibble_bytes(row / 16 * 16, dim) + row % 16 * dim / 2;
	const float *x = rows + row * dim;
	float along;

	for (size_t i = 0; i < dim; i++)
		probe[i] = (float)(i < dim / 2 ? code[i] & 15 : code[i - dim / 2] >> 4) - 7.5f;
	along = score_dot(probe, x, dim);
	for (size_t i = 0; i < dim; i++)
		probe[i] -= along * x[i];
	assert_int_equal(score_normalise(probe, dim), 0);
	for (size_t i = 0; i < dim; i++)
		probe[i] = t * x[i] - sqrtf(1 - t * t) * probe[i];
}

static void note(void *ctx, size_t probe, size_t row)
{
	((bool(*)[ROWS])ctx)[probe][row] = true;
}

static void scan(size_t dim, float bar, bool found[PROBES][ROWS])
{
	const struct code_segment segment = {.nibbles = planes[1], .live = live, .rows = ROWS};
	struct screen *screen = screen_new(probes, PROBES, dim, bar);

	assert_non_null(screen);
	memset(found, 0, PROBES * ROWS);
	screen_scan(screen, &segment, note, found);
	screen_free(screen);
}

/* With a spike, one template lies on an axis, which no integer can hold. */
static void check(size_t dim, float bar, bool has_spike)
{
	static bool found[PROBES][ROWS], portable[PROBES][ROWS];
	unsigned short seed[3] = {1, 2, (unsigned short)dim};
	size_t reported = 0;

	for (size_t r = 0; r < ROWS; r++)
		draw(rows + r * dim, dim, seed);
	for (size_t i = 0; has_spike && i < dim; i++)
		rows[(ROWS - 1) * dim + i] = i == 3;
	memset(planes, 0, sizeof(planes));
	code_encode(rows, 0, ROWS, dim, planes[0], planes[1]);
	for (size_t p = 0; p < PROBES - 1; p++)
		turn_away(probes + p * dim, 2 * p, dim, bar + 1e-6f);
	memcpy(probes + (PROBES - 1) * dim, rows + (ROWS - 1) * dim, dim * sizeof(float));
	assert_int_equal(score_init("portable"), 0);
	scan(dim, bar, portable);
	for (size_t i = 0; score_kernel_at(i); i++) {
		if (score_init(score_kernel_at(i)->name))
			continue;
		scan(dim, bar, found);
		assert_memory_equal(found, portable, sizeof(found));
	}
	for (size_t i = 0; i < PROBES * ROWS; i++) {
		const size_t p = i / ROWS, r = i % ROWS;

		if (!(live[r / 64] >> r % 64 & 1))
			assert_false(found[p][r]);
		else if (score_dot(probes + p * dim, rows + r * dim, dim) >= bar)
			assert_true(found[p][r]);
		reported += found[p][r];
	}
	if (dim >= 128 && bar >= 0.5f && !has_spike)
		assert_in_range(reported, PROBES - 10, PROBES);
}

static void test_never_loses_a_pair(void **state)
{
	static const float bars[] = {-0.2f, 0.05f, 0.3f, 0.5f, 0.99f};
	static const size_t dims[] = {16, 48, 128, SCREEN_MAX_DIM};

	(void)state;
	for (size_t i = 0; i < 5 * 4 * 2; i++)
		check(dims[i % 4], bars[i / 4 % 5], i >= 5 * 4);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_never_loses_a_pair)};

	return cmocka_run_group_tests_name("screen", tests, NULL, NULL);
}
