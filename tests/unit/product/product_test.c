/* OpenBLAS beside the exact scores, and as a guest of the daemon. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <glob.h>
#include <math.h>
#include <string.h>

#include "match/product/product.h"
#include "match/score/code.h"
#include "match/score/score.h"

/* The pool of OpenBLAS, which hands out its first free buffer. */
void *blas_memory_alloc(int position);
void blas_memory_free(void *buffer);

static float rows[PRODUCT_ROWS * CODE_MAX_DIM], probes[PRODUCT_PROBES * CODE_MAX_DIM];

/* Rounding errors are largest where all products have one sign. */
static void fill_unit(float *v, size_t n, size_t dim, unsigned seed)
{
	for (size_t i = 0; i < n * dim; i++) {
		seed = seed * 1664525u + 1013904223u;
		v[i] = (float)(seed >> 8) / 0x1p23f - (float)(i / dim % 2);
	}
	for (size_t i = 0; i < n; i++)
		assert_int_equal(score_normalise(v + i * dim, dim), 0);
}

static void compare(size_t n, size_t m, size_t dim)
{
	static float exact[PRODUCT_PROBES * PRODUCT_ROWS];
	const float *estimates = product_tile(rows, n, probes, m);

	for (size_t k = 0; score_kernel_at(k); k++) {
		if (!score_kernel_at(k)->usable())
			continue;
		score_kernel_at(k)->scan(rows, n, probes, m, dim, exact);
		for (size_t i = 0; i < m * n; i++)
			assert_true(fabsf(estimates[i] - exact[i]) <=
				    fminf(product_error(dim), 1e-5f));
	}
}

static void estimates_are_near_the_scores_of_every_kernel(void **state)
{
	(void)state;
	for (size_t dim = 16; dim <= CODE_MAX_DIM; dim *= 2) {
		fill_unit(rows, PRODUCT_ROWS, dim, 1);
		fill_unit(probes, PRODUCT_PROBES, dim, 2);
		assert_true(product_begin(PRODUCT_BATCH, dim));
		compare(PRODUCT_ROWS, 21, dim);
		compare(3, PRODUCT_PROBES, dim);
		product_end();
	}
}

static bool buffer_has(float value)
{
	void *buffer = blas_memory_alloc(0);
	const bool has = memmem(buffer, 8 << 20, &value, sizeof(value));

	blas_memory_free(buffer);
	return has;
}

static void no_template_stays_in_openblas(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof(probes) / sizeof(*probes); i++)
		probes[i] = 0.0123f;
	assert_true(product_begin(PRODUCT_BATCH, 512));
	assert_false(product_begin(PRODUCT_BATCH, 512));
	assert_non_null(product_tile(probes, PRODUCT_ROWS, probes, PRODUCT_PROBES));
	assert_non_null(product_tile(probes, 5, probes, 7));
	assert_true(buffer_has(probes[0]));
	product_end();
	assert_false(buffer_has(probes[0]));
}

static void openblas_has_no_threads(void **state)
{
	glob_t threads;

	(void)state;
	for (enum product_job job = 0; job < PRODUCT_JOBS; job++)
		assert_true(product_time(job, 128).own > 0);
	assert_int_equal(glob("/proc/self/task/*", 0, NULL, &threads), 0);
	assert_int_equal(threads.gl_pathc, 1);
	globfree(&threads);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(estimates_are_near_the_scores_of_every_kernel),
		cmocka_unit_test(no_template_stays_in_openblas),
		cmocka_unit_test(openblas_has_no_threads),
	};

	product_choose(PRODUCT_ALWAYS);
	return score_init(NULL) ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
