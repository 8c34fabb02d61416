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

/*
 * Each channel is one lane of a vector. The vectors are explicit, because no compiler vectorises
 * under a sanitizer. Words are unsigned for the same reason, and hold two's complements.
 */
#define INT8_LANES 8
typedef float int8_floats __attribute__((vector_size(4 * INT8_LANES)));
typedef int32_t int8_ints __attribute__((vector_size(4 * INT8_LANES)));
typedef uint32_t int8_bits __attribute__((vector_size(4 * INT8_LANES)));

#define INT8_SIGN      0x80000000u
#define INT8_ALL(x)    ((x) - (int8_floats){0})
#define INT8_ABS(v)    ((int8_floats)((int8_bits)(v) & ~INT8_SIGN))
#define INT8_WHOLE(v)  ((int8_bits) __builtin_convertvector(v, int8_ints))
#define INT8_FLOATS(v) __builtin_convertvector((int8_ints)(v), int8_floats)
#define INT8_GREATER(a, b)                                                                         \
	((int8_floats)(((int8_ints)(a) & ((a) > (b))) | ((int8_ints)(b) & ~((a) > (b)))))

/* Some channels while they are quantised. */
struct int8_group {
	const float *weights[INT8_LANES]; /* of the first channel, for a lane without its own */
	int8_bits is_used;                /* all ones, or 0 for a channel that stays zero */
	size_t k;
	bool narrow;
	int8_floats scale;
	/*
	 * The sum of the rounding errors so far. Rounding is biased against it: inputs are mostly
	 * positive, so errors with a common sign would add up in every result.
	 */
	int8_floats drift;
	int8_bits sum; /* the sum of the rounded weights, in units of scale */

	/* The current half, before and after rounding. */
	int8_floats half[INT8_HALF];
	int8_bits steps[INT8_HALF], multiplier;
};

static void int8_read_half(struct int8_group *g, size_t index)
{
	const float *w0 = g->weights[0], *w1 = g->weights[1], *w2 = g->weights[2],
		    *w3 = g->weights[3], *w4 = g->weights[4], *w5 = g->weights[5],
		    *w6 = g->weights[6], *w7 = g->weights[7];
	const size_t first = index / 2 * INT8_BLOCK + index % 2 * 2, k = g->k;
	const int8_bits is_used = g->is_used;

	for (size_t i = 0; i < INT8_HALF; i++) {
		const size_t j = first + i / 2 * 4 + i % 2;
		int8_floats read = {0};

		if (j < k)
			read = (int8_floats){w0[j], w1[j], w2[j], w3[j],
					     w4[j], w5[j], w6[j], w7[j]};
		g->half[i] = (int8_floats)((int8_bits)read & is_used);
	}
}

/* Finds the least step at which a half fits, if rounding adds up to slack to each weight. */
static void int8_least_step(const struct int8_group *g, float slack, int8_floats *out)
{
	int8_floats largest = {0}, sizes = {0}, sum = {0};

	for (size_t i = 0; i < INT8_HALF; i++) {
		const int8_floats weight = g->half[i], size = INT8_ABS(weight);

		largest = INT8_GREATER(largest, size);
		sizes += size;
		sum += weight;
	}
	largest /= INT8_MAX - slack;
	sum = (float)g->narrow * (sizes + INT8_ABS(sum)) / 2 / (INT8_MAX_SUM - INT8_HALF * slack);
	*out = INT8_GREATER(largest, sum);
}

/* Finds scales at which every half fits, and no sum of 32 bits overflows. */
static void int8_find_scales(struct int8_group *g)
{
	const size_t halves = 2 * int8_blocks(g->k), most = INT32_MAX / INT16_MAX / halves;
	int8_ints are_numbers = ~(int8_ints){0};
	int8_floats step;

	for (size_t index = 0; index < halves; index++) {
		int8_read_half(g, index);
		int8_least_step(g, 1, &step);
		g->scale = INT8_GREATER(g->scale, step);
		for (size_t i = 0; i < INT8_HALF; i++)
			are_numbers &= INT8_ABS(g->half[i]) < INT8_MAX_WEIGHT;
	}
	if (g->narrow)
		g->scale /= (float)(most < INT8_MAX_MULTIPLIER ? most : INT8_MAX_MULTIPLIER);
	g->scale = (int8_floats)(((int8_ints)g->scale & are_numbers) |
				 ((int8_ints)INT8_ALL(NAN) & ~are_numbers));
}

/* Returns whether the rounded weights fit. A channel in which they do not gets a larger multiplier.
 */
static bool int8_round(struct int8_group *g)
{
	const uint32_t most = g->narrow ? INT8_MAX_SUM : INT16_MAX;
	const int8_floats factor = 1 / (g->scale * INT8_FLOATS(g->multiplier));
	const int8_floats pull = g->drift * factor / (2 * INT8_HALF),
			  least = INT8_ALL(-INT8_MAX_BIAS);
	const int8_floats capped = -INT8_GREATER(least, -pull), bias = INT8_GREATER(least, capped);
	int8_bits positive = {0}, negative = {0};
	int8_ints over = {0};

	for (size_t i = 0; i < INT8_HALF; i++) {
		const int8_floats exact = g->half[i] * factor + bias;
		const int8_bits away = ((int8_bits)exact & INT8_SIGN) | (int8_bits)INT8_ALL(0.5f);
		const int8_bits steps = INT8_WHOLE(exact + (int8_floats)away);
		const int8_bits is_negative = (int8_bits)((int8_ints)steps < 0);

		g->steps[i] = steps;
		over |= steps + INT8_MAX > 2 * INT8_MAX;
		positive += steps & ~is_negative;
		negative -= steps & is_negative;
	}
	over |= (positive > most) | (negative > most);
	g->multiplier += (int8_bits)over & 1;
	return !(over[0] | over[1] | over[2] | over[3] | over[4] | over[5] | over[6] | over[7]);
}

/* Adds a half to the words of its block, which are little-endian. */
static void int8_pack_half(struct int8_group *g, size_t index, int8_bits *block)
{
	const unsigned shift = index % 2 * 16;
	int8_floats step;

	int8_read_half(g, index);
	int8_least_step(g, 0, &step);
	g->multiplier = INT8_WHOLE((float)g->narrow * step / g->scale + 1);
	while (!int8_round(g))
		continue;
	for (unsigned i = 0; i < INT8_HALF; i++) {
		const int8_bits steps = g->steps[i], rounded = steps * g->multiplier;

		block[i / 2] |= (steps & UINT8_MAX) << (i % 2 * 8 + shift);
		g->drift += g->half[i] - INT8_FLOATS(rounded) * g->scale;
		g->sum += rounded;
	}
	block[INT8_STEPS] |= (g->multiplier & g->is_used) << shift;
}

/* Writes these channels' part of each word of NN_LANES. */
static void int8_pack_group(struct int8_group *g, uint32_t *to)
{
	int8_floats scales, sums;

	int8_find_scales(g);
	scales = g->scale;
	for (size_t c = 0; c < INT8_LANES; c++) {
		if (!isnormal(scales[c])) {
			g->is_used[c] = 0;
			g->scale[c] = 1;
		}
	}
	for (size_t b = 0; b < int8_blocks(g->k); b++) {
		int8_bits block[INT8_STEPS + 1] = {0};

		for (size_t half = 0; half < 2; half++)
			int8_pack_half(g, 2 * b + half, block);
		for (int word = 0; word < INT8_STEPS + g->narrow; word++, to += NN_LANES)
			memcpy(to, &block[word], sizeof(*block));
	}
	sums = INT8_FLOATS(g->sum) * scales;
	memcpy(to, &scales, sizeof(scales));
	memcpy(to + NN_LANES, &sums, sizeof(sums));
}

static void int8_pack_all(const float *weights, size_t n, size_t k, bool narrow, void *to)
{
	for (size_t first = 0; first < n || first % NN_LANES; first += INT8_LANES) {
		const size_t lane = first % NN_LANES;
		struct int8_group group = {.k = k, .narrow = narrow};

		for (size_t c = 0; c < INT8_LANES; c++) {
			group.weights[c] = weights + (first + c < n ? (first + c) * k : 0);
			group.is_used[c] = first + c < n ? UINT32_MAX : 0;
		}
		int8_pack_group(&group,
				(uint32_t *)to + (first - lane) * int8_words(k, narrow) + lane);
	}
}

/* BM_CLONES would make no such version under a sanitizer. Without FMA, it gives the same bits. */
#ifdef __x86_64__
__attribute__((flatten, target("avx2"))) static void int8_pack_wide(const float *weights, size_t n,
								    size_t k, bool narrow, void *to)
{
	int8_pack_all(weights, n, k, narrow, to);
}
#endif

void int8_pack(const float *weights, size_t n, size_t k, bool narrow, void *to)
{
#ifdef __x86_64__
	if (__builtin_cpu_supports("avx2")) {
		int8_pack_wide(weights, n, k, narrow, to);
		return;
	}
#endif
	int8_pack_all(weights, n, k, narrow, to);
}
