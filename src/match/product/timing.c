/* Times OpenBLAS and the own kernels on a tile of synthetic templates. */
#include <math.h>
#include <stdlib.h>

#include "base/clock.h"
#include "blas.h"
#include "match/score/score.h"
#include "match/score/screen.h"
#include "product.h"

/* The best of these counts, as the first one waits for memory. */
#define TIMING_TURNS 5

struct timing {
	size_t m, dim;
	struct screen *screen;
	float templates[PRODUCT_PROBES * CODE_MAX_DIM]; /* both rows and probes */
	float scores[PRODUCT_PROBES * PRODUCT_ROWS];
	uint8_t signs[PRODUCT_ROWS * SCREEN_MAX_DIM], nibbles[PRODUCT_ROWS * SCREEN_MAX_DIM];
};

static void timing_blas(struct timing *t)
{
	(void)blas_multiply(t->templates, PRODUCT_ROWS, t->templates, t->m, t->dim);
}

static void timing_score(void *ctx, size_t probe, size_t row)
{
	struct timing *t = ctx;

	t->scores[probe * PRODUCT_ROWS + row] =
		score_dot(t->templates + row * t->dim, t->templates + probe * t->dim, t->dim);
}

static void timing_dots(struct timing *t)
{
	for (size_t row = 0; row < PRODUCT_ROWS; row++) {
		for (size_t probe = 0; probe < t->m; probe++)
			timing_score(t, probe, row);
	}
}

static void timing_scan(struct timing *t)
{
	score_kernel()->scan(t->templates, PRODUCT_ROWS, t->templates, t->m, t->dim, t->scores);
}

static void timing_screen(struct timing *t)
{
	const struct code_segment codes = {.nibbles = t->nibbles, .rows = PRODUCT_ROWS};

	screen_scan(t->screen, &codes, timing_score, t);
}

static double timing_of(struct timing *t, void (*way)(struct timing *t))
{
	double best = INFINITY;

	for (size_t turn = 0; turn < TIMING_TURNS; turn++) {
		const int64_t start = clock_thread_ns();

		way(t);
		best = fmin(best, (double)(clock_thread_ns() - start));
	}
	return fmax(best, 1) / (double)(t->m * PRODUCT_ROWS);
}

static void timing_draw(struct timing *t)
{
	const float size = 1 / sqrtf((float)t->dim);
	uint64_t state = 1;

	for (size_t i = 0; i < PRODUCT_PROBES * t->dim; i++) {
		state = state * UINT64_C(6364136223846793005) + 1;
		t->templates[i] = state >> 63 ? size : -size;
	}
}

static double timing_of_screen(struct timing *t)
{
	double time;

	code_encode(t->templates, 0, PRODUCT_ROWS, t->dim, t->signs, t->nibbles);
	t->screen = screen_new(t->templates, t->m, t->dim, 1);
	time = t->screen ? timing_of(t, timing_screen) : 0;
	screen_free(t->screen);
	return time;
}

struct product_times product_time(enum product_job job, size_t dim)
{
	/* This share of a sample's estimates is too near to a step, and is scored again. */
	const double unsure = fmin(2 * (double)product_error(dim) * PRODUCT_SAMPLE_STEPS, 1);
	struct timing *t = calloc(1, sizeof(*t));
	struct product_times times = {0};

	if (!t)
		return times;
	t->dim = dim;
	t->m = job == PRODUCT_BATCH    ? CODE_MAX_PROBES
	       : job == PRODUCT_SAMPLE ? PRODUCT_ROWS
				       : PRODUCT_PROBES;
	timing_draw(t);
	times.blas = timing_of(t, timing_blas);
	times.own = job == PRODUCT_DUPLICATES ? timing_of_screen(t) : timing_of(t, timing_scan);
	if (job == PRODUCT_SAMPLE)
		times.blas += unsure * timing_of(t, timing_dots);
	free(t);
	return times;
}
