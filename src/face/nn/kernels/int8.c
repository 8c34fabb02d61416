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
typedef int8_bits int8_stored __attribute__((aligned(4), may_alias));

#define INT8_SIGN      0x80000000u
#define INT8_ALL(x)    ((x) - (int8_floats){0})
#define INT8_ABS(v)    ((int8_floats)((int8_bits)(v) & ~INT8_SIGN))
#define INT8_WHOLE(v)  ((int8_bits) __builtin_convertvector(v, int8_ints))
#define INT8_FLOATS(v) __builtin_convertvector((int8_ints)(v), int8_floats)
#define INT8_CHOOSE(mask, a, b)                                                                    \
	((int8_floats)(((int8_ints)(a) & (mask)) | ((int8_ints)(b) & ~(mask))))
#define INT8_GREATER(a, b) INT8_CHOOSE((a) > (b), a, b)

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
	int8_bits sum;                    /* the sum of the rounded weights, in units of scale */
	int8_floats halves[2][INT8_HALF]; /* of the current block */
};

#ifdef __clang__
#define INT8_PICK(a, b, ...) __builtin_shufflevector(a, b, __VA_ARGS__)
#else
#define INT8_PICK(a, b, ...) __builtin_shuffle(a, b, (int8_ints){__VA_ARGS__})
#endif
/* Interleaves the lower halves of two vectors, or the upper ones. */
#define INT8_LOWER(a, b) INT8_PICK(a, b, 0, 8, 1, 9, 2, 10, 3, 11)
#define INT8_UPPER(a, b) INT8_PICK(a, b, 4, 12, 5, 13, 6, 14, 7, 15)

/* Transposes two words of each channel, from input j on. They are the weights i to i + 3 of both
 * halves. */
static void int8_read_words(struct int8_group *g, size_t j, size_t i)
{
#define INT8_ROW(c) (*(const int8_stored *)(const void *)(g->weights[c] + j))
	int8_bits v0 = INT8_ROW(0), v1 = INT8_ROW(1), v2 = INT8_ROW(2), v3 = INT8_ROW(3),
		  v4 = INT8_ROW(4), v5 = INT8_ROW(5), v6 = INT8_ROW(6), v7 = INT8_ROW(7);
	int8_floats *first = g->halves[0] + i, *second = g->halves[1] + i;
	const int8_bits is_used = g->is_used;

	for (unsigned round = 0; round < 3; round++) {
		const int8_bits a = v0, b = v1, c = v2, d = v3;

		v0 = INT8_LOWER(a, v4), v1 = INT8_UPPER(a, v4);
		v2 = INT8_LOWER(b, v5), v3 = INT8_UPPER(b, v5);
		v4 = INT8_LOWER(c, v6), v5 = INT8_UPPER(c, v6);
		v6 = INT8_LOWER(d, v7), v7 = INT8_UPPER(d, v7);
	}
	first[0] = (int8_floats)(v0 & is_used), first[1] = (int8_floats)(v1 & is_used);
	second[0] = (int8_floats)(v2 & is_used), second[1] = (int8_floats)(v3 & is_used);
	first[2] = (int8_floats)(v4 & is_used), first[3] = (int8_floats)(v5 & is_used);
	second[2] = (int8_floats)(v6 & is_used), second[3] = (int8_floats)(v7 & is_used);
}

static void int8_read_block(struct int8_group *g, size_t block)
{
	const size_t first = block * INT8_BLOCK;

	if (first + INT8_BLOCK <= g->k) {
		int8_read_words(g, first, 0);
		int8_read_words(g, first + INT8_HALF, INT8_HALF / 2);
		return;
	}
	memset(g->halves, 0, sizeof(g->halves));
	for (size_t c = 0; c < INT8_LANES; c++)
		for (size_t j = 0; g->is_used[c] && first + j < g->k; j++)
			g->halves[j / 2 % 2][j / 4 * 2 + j % 2][c] = g->weights[c][first + j];
}

/*
 * Finds the least step at which a half fits, if rounding adds up to slack to each weight. It is
 * infinite if a weight is not a number.
 */
static void int8_least_step(const int8_floats *half, bool narrow, float slack, int8_floats *out)
{
	int8_floats largest = {0}, sizes = {0}, sum = {0};
	int8_ints are_numbers = ~(int8_ints){0};

	for (size_t i = 0; i < INT8_HALF; i++) {
		const int8_floats weight = half[i], size = INT8_ABS(weight);

		are_numbers &= size < INT8_MAX_WEIGHT;
		largest = INT8_GREATER(largest, size);
		sizes += size;
		sum += weight;
	}
	largest /= INT8_MAX - slack;
	sum = (float)narrow * (sizes + INT8_ABS(sum)) / 2 / (INT8_MAX_SUM - INT8_HALF * slack);
	*out = INT8_CHOOSE(are_numbers, INT8_GREATER(largest, sum), INT8_ALL(INFINITY));
}

/* Finds scales at which every half fits, and no sum of 32 bits overflows. */
static void int8_find_scales(struct int8_group *g)
{
	const size_t blocks = int8_blocks(g->k), most = INT32_MAX / INT16_MAX / (2 * blocks);
	int8_floats step, scale = {0};

	for (size_t b = 0; b < blocks; b++) {
		int8_read_block(g, b);
		for (size_t half = 0; half < 2; half++) {
			int8_least_step(g->halves[half], g->narrow, 1, &step);
			scale = INT8_GREATER(scale, step);
		}
	}
	if (g->narrow)
		scale /= (float)(most < INT8_MAX_MULTIPLIER ? most : INT8_MAX_MULTIPLIER);
	g->scale = INT8_CHOOSE(scale < INFINITY, scale, INT8_ALL(NAN));
}

/*
 * Rounds a half, and writes each word's two bytes. Returns false if they do not fit; such a channel
 * gets a larger multiplier.
 */
static bool int8_round(struct int8_group *g, const int8_floats *half,
		       int8_bits words[INT8_STEPS + 1])
{
	const uint32_t most = g->narrow ? INT8_MAX_SUM : INT16_MAX;
	const int8_bits multiplier = words[INT8_STEPS];
	const int8_floats scale = g->scale, factor = 1 / (scale * INT8_FLOATS(multiplier));
	int8_floats drift = g->drift;
	const int8_floats pull = drift * factor / (2 * INT8_HALF), least = INT8_ALL(-INT8_MAX_BIAS);
	const int8_floats capped = -INT8_GREATER(least, -pull), bias = INT8_GREATER(least, capped);
	int8_bits positive = {0}, negative = {0}, before = {0};
	int8_ints over = {0};

	for (size_t i = 0; i < INT8_HALF; i++) {
		const int8_floats weight = half[i], exact = weight * factor + bias;
		const int8_bits away = ((int8_bits)exact & INT8_SIGN) | (int8_bits)INT8_ALL(0.5f);
		const int8_bits steps = INT8_WHOLE(exact + (int8_floats)away);
		const int8_bits is_negative = (int8_bits)((int8_ints)steps < 0);

		if (i % 2)
			words[i / 2] = before | (steps & UINT8_MAX) << 8;
		before = steps & UINT8_MAX;
		drift += weight - INT8_FLOATS(steps * multiplier) * scale;
		over |= steps + INT8_MAX > 2 * INT8_MAX;
		positive += steps & ~is_negative;
		negative -= steps & is_negative;
	}
	over |= (positive > most) | (negative > most);
	if (over[0] | over[1] | over[2] | over[3] | over[4] | over[5] | over[6] | over[7]) {
		words[INT8_STEPS] += (int8_bits)over & 1;
		return false;
	}
	g->drift = drift;
	g->sum += (positive - negative) * multiplier;
	return true;
}

/* Writes these channels' part of each word of NN_LANES. The words are little-endian. */
static void int8_pack_group(struct int8_group *g, uint32_t *to)
{
	int8_bits words[2][INT8_STEPS + 1]; /* of each half; the last has the multiplier */
	int8_floats scales, sums, step;

	int8_find_scales(g);
	scales = g->scale;
	for (size_t c = 0; c < INT8_LANES; c++) {
		if (!isnormal(scales[c])) {
			g->is_used[c] = 0;
			g->scale[c] = 1;
		}
	}
	for (size_t b = 0; b < int8_blocks(g->k); b++) {
		int8_read_block(g, b);
		for (size_t half = 0; half < 2; half++) {
			int8_least_step(g->halves[half], g->narrow, 0, &step);
			words[half][INT8_STEPS] =
				INT8_WHOLE((float)g->narrow * step / g->scale + 1);
			while (!int8_round(g, g->halves[half], words[half]))
				continue;
		}
		for (int word = 0; word < INT8_STEPS + g->narrow; word++, to += NN_LANES)
			*(int8_stored *)to = (words[0][word] | words[1][word] << 16) & g->is_used;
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
