/* Quantises weights to the format of int8.h. */
#include "int8.h"

#include <math.h>
#include <string.h>

#include "base/clones.h"
#include "kernel.h"

/* The weights of one 16-bit sum: the same half of each word of a block. */
#define INT8_HALF (INT8_BLOCK / 2)
/*
 * In the narrow format, this limits the sum of a half's positive weights, and of its negative ones.
 */
#define INT8_MAX_SUM (INT16_MAX / INT8_LEVELS)
/* A larger range of multipliers gains no accuracy. */
#define INT8_MAX_MULTIPLIER 64
/* Rounding is biased by at most this part of a step, so it moves a weight by less than one step. */
#define INT8_MAX_BIAS 0.25f
/* A larger weight counts as not a number, so that no sum of weights overflows a float. */
#define INT8_MAX_WEIGHT 1e30f

/* A group of channels while it is quantised. Each channel is one lane of the compiler's vectors. */
struct int8_group {
	const float *weights[NN_LANES]; /* NULL for a channel that stays zero */
	size_t k;
	int narrow; /* 0 or 1, as a factor: a branch would keep loops from being vectorised */
	float scale[NN_LANES];
	/*
	 * The sum of the rounding errors so far. Rounding is biased against it: inputs are mostly
	 * positive, so errors with a common sign would add up in every result.
	 */
	float drift[NN_LANES];
	int32_t sum[NN_LANES]; /* the sum of the rounded weights, in units of scale */

	/* The current half, before and after rounding. */
	float half[INT8_HALF][NN_LANES];
	int32_t steps[INT8_HALF][NN_LANES], multiplier[NN_LANES];
};

static void int8_read_half(struct int8_group *g, size_t index)
{
	const size_t first = index / 2 * INT8_BLOCK, left = g->k - first;

	for (size_t c = 0; c < NN_LANES; c++) {
		float block[INT8_BLOCK] = {0};

		if (g->weights[c] && left >= INT8_BLOCK)
			memcpy(block, g->weights[c] + first, sizeof(block));
		else if (g->weights[c])
			memcpy(block, g->weights[c] + first, left * sizeof(float));
		for (size_t i = 0; i < INT8_HALF; i++)
			g->half[i][c] = block[i / 2 * 4 + index % 2 * 2 + i % 2];
	}
}

static float int8_max(float a, float b)
{
	return a > b ? a : b;
}

/* Returns the least step at which a half fits, if rounding adds up to slack to each weight. */
static float int8_least_step(const struct int8_group *g, size_t c, float slack)
{
	float largest = 0, sizes = 0, sum = 0;

	for (size_t i = 0; i < INT8_HALF; i++) {
		largest = int8_max(largest, fabsf(g->half[i][c]));
		sizes += fabsf(g->half[i][c]);
		sum += g->half[i][c];
	}
	return int8_max(largest / (INT8_MAX - slack), (float)g->narrow * (sizes + fabsf(sum)) / 2 /
							      (INT8_MAX_SUM - INT8_HALF * slack));
}

static bool int8_are_numbers(const float *weights, size_t k)
{
	int all = 1; /* a bool would keep the loop from being vectorised */

	for (size_t i = 0; i < k; i++)
		all &= fabsf(weights[i]) < INT8_MAX_WEIGHT;
	return all;
}

/* Finds scales at which every half fits, and no sum of 32 bits overflows. */
static void int8_find_scales(struct int8_group *g)
{
	const size_t halves = 2 * int8_blocks(g->k), most = INT32_MAX / INT16_MAX / halves;

	for (size_t i = 0; i < halves; i++) {
		int8_read_half(g, i);
		for (size_t c = 0; c < NN_LANES; c++)
			g->scale[c] = int8_max(g->scale[c], int8_least_step(g, c, 1));
	}
	for (size_t c = 0; c < NN_LANES; c++) {
		if (g->narrow)
			g->scale[c] /=
				(float)(most < INT8_MAX_MULTIPLIER ? most : INT8_MAX_MULTIPLIER);
		if (g->weights[c] && !int8_are_numbers(g->weights[c], g->k))
			g->scale[c] = NAN;
	}
}

/* Returns whether the rounded weights fit. A channel in which they do not gets a larger multiplier.
 */
static bool int8_round(struct int8_group *g)
{
	const int most = g->narrow ? INT8_MAX_SUM : INT16_MAX;
	int all = 1;

	for (size_t c = 0; c < NN_LANES; c++) {
		const float factor = 1 / (g->scale[c] * (float)g->multiplier[c]);
		const float pull = g->drift[c] * factor / (2 * INT8_HALF);
		const float bias = int8_max(-INT8_MAX_BIAS, -int8_max(-INT8_MAX_BIAS, -pull));
		int positive = 0, negative = 0, fits = 1;

		for (size_t i = 0; i < INT8_HALF; i++) {
			const float exact = g->half[i][c] * factor + bias;
			const int steps = (int)(exact + copysignf(0.5f, exact));

			g->steps[i][c] = steps;
			fits &= (steps >= -INT8_MAX) & (steps <= INT8_MAX);
			positive += steps > 0 ? steps : 0;
			negative -= steps < 0 ? steps : 0;
		}
		fits &= (positive <= most) & (negative <= most);
		g->multiplier[c] += !fits;
		all &= fits;
	}
	return all;
}

/* Adds a half to the words of its block, which are little-endian. */
static void int8_pack_half(struct int8_group *g, size_t index, uint32_t block[][NN_LANES])
{
	const unsigned shift = index % 2 * 16;

	int8_read_half(g, index);
	for (size_t c = 0; c < NN_LANES; c++)
		g->multiplier[c] =
			(int32_t)((float)g->narrow * int8_least_step(g, c, 0) / g->scale[c] + 1);
	while (!int8_round(g))
		continue;
	for (size_t c = 0; c < NN_LANES; c++) {
		for (size_t i = 0; i < INT8_HALF; i++) {
			const int rounded = g->steps[i][c] * g->multiplier[c];

			block[i / 2][c] |= ((uint32_t)g->steps[i][c] & UINT8_MAX)
					   << i % 2 * 8 << shift;
			g->drift[c] += g->half[i][c] - (float)rounded * g->scale[c];
			g->sum[c] += rounded;
		}
		block[INT8_STEPS][c] |= (uint32_t)(g->weights[c] ? g->multiplier[c] : 0) << shift;
	}
}

/* Returns the end of the packed group. */
static void *int8_pack_group(struct int8_group *g, void *to)
{
	float scales[NN_LANES], sums[NN_LANES];

	int8_find_scales(g);
	for (size_t c = 0; c < NN_LANES; c++) {
		scales[c] = g->scale[c];
		if (!isnormal(scales[c])) {
			g->weights[c] = NULL;
			g->scale[c] = 1;
		}
	}
	for (size_t b = 0; b < int8_blocks(g->k); b++) {
		uint32_t block[INT8_STEPS + 1][NN_LANES] = {0};

		for (size_t half = 0; half < 2; half++)
			int8_pack_half(g, 2 * b + half, block);
		to = mempcpy(to, block, (size_t)(INT8_STEPS + g->narrow) * sizeof(block[0]));
	}
	for (size_t c = 0; c < NN_LANES; c++)
		sums[c] = (float)g->sum[c] * scales[c];
	return mempcpy(mempcpy(to, scales, sizeof(scales)), sums, sizeof(sums));
}

BM_CLONES void int8_pack(const float *weights, size_t n, size_t k, bool narrow, void *to)
{
	for (size_t first = 0; first < n; first += NN_LANES) {
		struct int8_group group = {.k = k, .narrow = narrow};

		for (size_t c = 0; c < NN_LANES && first + c < n; c++)
			group.weights[c] = weights + (first + c) * k;
		to = int8_pack_group(&group, to);
	}
}
