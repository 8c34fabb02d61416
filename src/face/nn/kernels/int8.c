/* Quantises weights to the format of int8.h. */
#include "int8.h"

#include <math.h>
#include <string.h>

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

/* A channel while it is quantised. */
struct int8_channel {
	const float *weights;
	size_t k;
	bool narrow;
	float scale;
	/*
	 * The sum of the rounding errors so far. Rounding is biased against it: inputs are mostly
	 * positive, so errors with a common sign would add up in every result.
	 */
	float drift;
	int64_t sum; /* the sum of the rounded weights, in units of scale */
};

/* Returns the place in its block of a half's i-th weight. */
static size_t int8_place(size_t half, size_t i)
{
	return i / 2 * 4 + half % 2 * 2 + i % 2;
}

static void int8_read_half(const struct int8_channel *channel, size_t half, float *out)
{
	const size_t first = half / 2 * INT8_BLOCK;

	if (first + INT8_BLOCK <= channel->k) {
		for (size_t i = 0; i < INT8_HALF; i += 2)
			memcpy(out + i, channel->weights + first + int8_place(half, i),
			       2 * sizeof(*out));
		return;
	}
	for (size_t i = 0; i < INT8_HALF; i++) {
		const size_t at = first + int8_place(half, i);

		out[i] = at < channel->k ? channel->weights[at] : 0;
	}
}

static float int8_max(float a, float b)
{
	return a > b ? a : b;
}

/* Returns the least step at which a half fits, if rounding adds up to slack to each weight. */
static float int8_least_step(const float *half, bool narrow, float slack)
{
	float largest = 0, sizes = 0, sum = 0;

	for (size_t i = 0; i < INT8_HALF; i++) {
		largest = int8_max(largest, fabsf(half[i]));
		sizes += fabsf(half[i]);
		sum += half[i];
	}
	return int8_max(largest / (INT8_MAX - slack),
			narrow ? (sizes + fabsf(sum)) / 2 / (INT8_MAX_SUM - INT8_HALF * slack) : 0);
}

/* Returns a scale at which every half fits, and no sum of 32 bits overflows. */
static float int8_find_scale(const struct int8_channel *channel)
{
	const size_t halves = 2 * int8_blocks(channel->k), most = INT32_MAX / INT16_MAX / halves;
	float half[INT8_HALF], step = 0;

	for (size_t i = 0; i < channel->k; i++)
		if (!(fabsf(channel->weights[i]) < INT8_MAX_WEIGHT))
			return NAN;
	for (size_t i = 0; i < halves; i++) {
		int8_read_half(channel, i, half);
		step = int8_max(step, int8_least_step(half, channel->narrow, 1));
	}
	if (!channel->narrow)
		return step;
	return step / (float)(most < INT8_MAX_MULTIPLIER ? most : INT8_MAX_MULTIPLIER);
}

/* Returns whether the rounded weights fit. */
static bool int8_round(const struct int8_channel *channel, const float *half, int multiplier,
		       int *out)
{
	const float factor = 1 / (channel->scale * (float)multiplier);
	const float pull = channel->drift * factor / (2 * INT8_HALF);
	const float bias = int8_max(-INT8_MAX_BIAS, -int8_max(-INT8_MAX_BIAS, -pull));
	int positive = 0, negative = 0;
	int fits = 1; /* a bool would keep the loop from being vectorised */

	for (size_t i = 0; i < INT8_HALF; i++) {
		const float steps = half[i] * factor + bias;

		out[i] = (int)(steps + copysignf(0.5f, steps));
		fits &= (out[i] >= -INT8_MAX) & (out[i] <= INT8_MAX);
		positive += out[i] > 0 ? out[i] : 0;
		negative -= out[i] < 0 ? out[i] : 0;
	}
	return fits && (!channel->narrow || (positive <= INT8_MAX_SUM && negative <= INT8_MAX_SUM));
}

/* Returns the address of a channel's word. lane is that of its first word. */
static char *int8_word(char *lane, size_t word)
{
	return lane + word * NN_LANES * sizeof(float);
}

static void int8_pack_half(struct int8_channel *channel, size_t index, char *lane)
{
	char *block = int8_word(lane, index / 2 * (INT8_STEPS + channel->narrow));
	float half[INT8_HALF];
	int steps[INT8_HALF];
	int16_t multiplier = 1;

	int8_read_half(channel, index, half);
	if (channel->narrow)
		multiplier = (int16_t)(int8_least_step(half, true, 0) / channel->scale + 1);
	while (!int8_round(channel, half, multiplier, steps))
		multiplier++;
	for (size_t i = 0; i < INT8_HALF; i++) {
		const size_t place = int8_place(index, i);
		const int rounded = steps[i] * multiplier;

		int8_word(block, place / 4)[place % 4] = (char)steps[i];
		channel->drift += half[i] - (float)rounded * channel->scale;
		channel->sum += rounded;
	}
	if (channel->narrow)
		memcpy(int8_word(block, INT8_STEPS) + index % 2 * sizeof(multiplier), &multiplier,
		       sizeof(multiplier));
}

void int8_pack(const float *weights, size_t n, size_t k, bool narrow, void *to)
{
	const size_t words = int8_words(k, narrow);

	memset(to, 0, nn_pad_to_lanes(n) * words * sizeof(float));
	for (size_t c = 0; c < n; c++) {
		char *lane = int8_word(to, c / NN_LANES * words) + c % NN_LANES * sizeof(float);
		struct int8_channel channel = {
			.weights = weights + c * k, .k = k, .narrow = narrow};
		float sum;

		channel.scale = int8_find_scale(&channel);
		for (size_t i = 0; isnormal(channel.scale) && i < 2 * int8_blocks(k); i++)
			int8_pack_half(&channel, i, lane);
		sum = (float)channel.sum * channel.scale;
		memcpy(int8_word(lane, words - 2), &channel.scale, sizeof(float));
		memcpy(int8_word(lane, words - 1), &sum, sizeof(float));
	}
}
