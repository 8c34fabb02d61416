#include "cubic.h"

#include <string.h>
#include <sys/param.h>

#include "base/clones.h"
#include "base/priority.h"

#define CUBIC_TAPS 4
/* The bytes of four pixels, and four more that fill a vector. */
#define CUBIC_BYTES 16
/* New pixels that pass each step together. */
#define CUBIC_RUN 64
/* Positions are rounded to this many steps in a pixel. */
#define CUBIC_STEPS 32
/* The slope of Keys's filter at the distance 1, as in OpenCV. */
#define CUBIC_SLOPE (-0.75f)
/* Positions are limited to this, so that they fit an int. No picture is so large. */
#define CUBIC_FARTHEST 1e7

/* A pixel, and one sample more that is ignored. */
typedef float cubic_pixel __attribute__((vector_size(16), aligned(4), may_alias));
typedef float cubic_floats __attribute__((vector_size(32), aligned(4), may_alias));
typedef int32_t cubic_ints __attribute__((vector_size(32)));

struct cubic_job {
	struct area_picture from;
	const uint8_t *ground;
	float weights[CUBIC_STEPS][CUBIC_TAPS];
};

static void cubic_weigh(float at, float weights[CUBIC_TAPS])
{
	const float rest = 1 - at;

	weights[0] = CUBIC_SLOPE * at * rest * rest;
	weights[1] = ((CUBIC_SLOPE + 2) * at - (CUBIC_SLOPE + 3)) * at * at + 1;
	weights[3] = CUBIC_SLOPE * rest * at * at;
	weights[2] = 1 - weights[0] - weights[1] - weights[3];
}

/* Returns a position in steps, counted from -CUBIC_FARTHEST, so that it is never negative. */
static inline int cubic_round(double at)
{
	/* This comparison also replaces what is not a number. */
	const double above = at > -CUBIC_FARTHEST ? at + CUBIC_FARTHEST : 0;

	return (int)(MIN(above, 2 * CUBIC_FARTHEST) * CUBIC_STEPS + 0.5);
}

/* Returns the first pixel that the filter reads for such a position. */
static inline int cubic_first(int steps)
{
	return steps / CUBIC_STEPS - (int)CUBIC_FARTHEST - 1;
}

/* Copies a square of pixels that is not wholly inside the picture. */
static void cubic_gather(const struct cubic_job *job, int left, int top,
			 uint8_t square[CUBIC_TAPS * CUBIC_BYTES])
{
	for (int i = 0; i < CUBIC_TAPS; i++) {
		const int y = MIN(MAX(top + i, 0), (int)job->from.height - 1);
		const uint8_t *row = job->from.pixels + (size_t)y * job->from.pitch;

		for (int j = 0; j < CUBIC_TAPS; j++) {
			const int x = MIN(MAX(left + j, 0), (int)job->from.width - 1);
			const uint8_t *outside = x != left + j || y != top + i ? job->ground : NULL;

			memcpy(square + i * CUBIC_BYTES + 3 * j, outside ?: row + 3 * x, 3);
		}
	}
}

static inline void cubic_sum_rows(const uint8_t *at, size_t pitch, const float *restrict weights,
				  float *restrict sums)
{
	for (size_t half = 0; half < CUBIC_BYTES; half += CUBIC_BYTES / 2) {
		cubic_floats sum = {0};

		for (size_t tap = 0; tap < CUBIC_TAPS; tap++) {
			const uint8_t *p = at + tap * pitch + half;
			const cubic_ints wide = {p[0], p[1], p[2], p[3], p[4], p[5], p[6], p[7]};

			sum += weights[tap] * __builtin_convertvector(wide, cubic_floats);
		}
		*(cubic_floats *)(sums + half) = sum;
	}
}

static inline void cubic_warp_run(const struct cubic_job *job, const int *xs, const int *ys,
				  size_t n, uint8_t *restrict to)
{
	const struct area_picture from = job->from;
	float sums[CUBIC_RUN][CUBIC_BYTES], pixels[3 * CUBIC_RUN + 1];
	uint8_t square[CUBIC_TAPS * CUBIC_BYTES] = {0};

	for (size_t i = 0; i < n; i++) {
		const int left = cubic_first(xs[i]), top = cubic_first(ys[i]);
		const uint8_t *at = square;
		size_t pitch = CUBIC_BYTES;

		if (left >= 0 && top >= 0 && 3 * (size_t)left + CUBIC_BYTES <= 3 * from.width &&
		    (size_t)top + CUBIC_TAPS <= from.height) {
			at = from.pixels + (size_t)top * from.pitch + 3 * (size_t)left;
			pitch = from.pitch;
		} else {
			cubic_gather(job, left, top, square);
		}
		cubic_sum_rows(at, pitch, job->weights[ys[i] % CUBIC_STEPS], sums[i]);
	}
	for (size_t i = 0; i < n; i++) {
		const float *weights = job->weights[xs[i] % CUBIC_STEPS];
		cubic_pixel pixel = {0.5f, 0.5f, 0.5f};

		for (size_t tap = 0; tap < CUBIC_TAPS; tap++)
			pixel += weights[tap] * *(const cubic_pixel *)(sums[i] + 3 * tap);
		*(cubic_pixel *)(pixels + 3 * i) = pixel;
	}
	for (size_t i = 0; i < 3 * n; i++)
		to[i] = (uint8_t)MIN(MAX((int)pixels[i], 0), UINT8_MAX);
}

BM_CLONES void cubic_warp(const struct area_picture *from, const double back[6],
			  const uint8_t *ground, const struct area_picture *to)
{
	struct cubic_job job = {.from = *from, .ground = ground};
	int xs[CUBIC_RUN], ys[CUBIC_RUN];

	for (int i = 0; i < CUBIC_STEPS; i++)
		cubic_weigh((float)i / CUBIC_STEPS, job.weights[i]);
	for (int y = 0; y < (int)to->height; y++) {
		priority_poll();
		for (size_t x = 0; x < to->width; x += CUBIC_RUN) {
			for (int i = 0; i < CUBIC_RUN; i++) {
				xs[i] = cubic_round(back[0] * ((int)x + i) + back[1] * y + back[2]);
				ys[i] = cubic_round(back[3] * ((int)x + i) + back[4] * y + back[5]);
			}
			cubic_warp_run(&job, xs, ys, MIN(CUBIC_RUN, to->width - x),
				       to->pixels + (size_t)y * to->pitch + 3 * x);
		}
	}
}
