#include "split.h"

#include <math.h>
#include <string.h>

#include "base/bytes.h"

/* The two bytes of a fit count in these fractions. */
#define SPLIT_ALONG_ONE  192
#define SPLIT_BESIDE_ONE 416
/*
 * With these limits, a row's sum exceeds its cut by less than twice the scale. The tables' rounding
 * adds 1,600 at most, so the difference fits in 16 bits.
 */
#define SPLIT_MAX_ALONG  1.25
#define SPLIT_MAX_BESIDE 0.6

/* A head's length exceeds 1 by 2e-4 at most, so the cosine of two can be below their product. */
#define SPLIT_COSINE_SLACK 5e-4
/* This covers the probe's length, and a cosine just below zero, which is taken for zero. */
#define SPLIT_SUM_SLACK 1.2e-3

/*
 * Let c be the vector that the high bits stand for: each is at the middle of its four steps. Its
 * fit is its length along the head, rounded down, and its length beside the head, rounded up.
 * Returns false if it is beyond the limits.
 */
static bool split_fit(const struct code_axes *axes, const double *head, const uint8_t *steps,
		      uint8_t fit[2])
{
	double product = 0, of_head = 0, of_code = 0, along, beside;

	for (size_t i = 0; i < SPLIT_N; i++) {
		const double c =
			(double)axes->mean[i] + ((steps[i] & 12) - 6) * (double)axes->step[i];

		product += c * head[i];
		of_head += head[i] * head[i];
		of_code += c * c;
	}
	along = product / sqrt(of_head);
	beside = sqrt(fmax(of_code - along * along, 0));
	/* A head that is not a number fails these comparisons, too. */
	if (!(along > 0 && along < SPLIT_MAX_ALONG && beside < SPLIT_MAX_BESIDE))
		return false;
	fit[0] = (uint8_t)floor(along * SPLIT_ALONG_ONE);
	fit[1] = (uint8_t)ceil(beside * SPLIT_BESIDE_ONE);
	return true;
}

static void split_write(const uint8_t *steps, const uint8_t fit[2], uint8_t miss, size_t row,
			uint8_t *plane)
{
	const size_t place = split_place(row % SIGN_BLOCK);
	uint8_t *high = plane + split_high_at(row / SIGN_BLOCK) + place;
	uint8_t *low = plane + split_low_at(row / SIGN_BLOCK) + place * SPLIT_ROW;

	for (size_t j = 0; j < SPLIT_ROW; j++) {
		unsigned highs = 0, lows = 0;

		for (size_t k = 0; k < 4; k++) {
			highs |= (unsigned)(steps[j + k * SPLIT_ROW] >> 2) << 2 * k;
			lows |= (steps[j + k * SPLIT_ROW] & 3u) << 2 * k;
		}
		high[j * SIGN_BLOCK] = (uint8_t)highs;
		low[j] = (uint8_t)lows;
	}
	high[SPLIT_AT_ALONG] = fit[0];
	high[SPLIT_AT_BESIDE] = fit[1];
	high[SPLIT_AT_MISS] = miss;
}

void split_store(const struct code_axes *axes, const double *head, const uint8_t *steps,
		 uint16_t miss, size_t row, uint8_t *plane)
{
	const unsigned coarse = (miss + (1u << SPLIT_MISS_SHIFT) - 1) >> SPLIT_MISS_SHIFT;
	uint8_t fit[2] = {0};
	const bool fits = coarse < SPLIT_UNFIT && split_fit(axes, head, steps, fit);

	split_write(steps, fit, fits ? (uint8_t)coarse : SPLIT_UNFIT, row, plane);
}

/* With a fit of zero, every second probe would go on to the low bits of all erased rows. */
void split_erase(size_t row, uint8_t *plane)
{
	static const uint8_t none[SPLIT_N], beyond_reach[2] = {UINT8_MAX, 0};

	split_write(none, beyond_reach, 0, row, plane);
}

/* A table has what the high bits of two elements add above their least, rounded up. */
static void split_fill_table(double first, double second, uint8_t table[16])
{
	const double least = -6 * (fabs(first) + fabs(second));

	for (int bits = 0; bits < 16; bits++) {
		const double sum = (4 * (bits & 3) - 6) * first + ((bits & 12) - 6) * second;

		/* The cast rounds toward zero. On plain x86-64, ceil would be a library call. */
		table[bits] = (uint8_t)(256 - (int)(256 - (sum - least)));
	}
}

/*
 * A step of element i adds w[i] to a row's sum, and the probe's integer V[i] is near that. With the
 * scale s, the means m, and a row's entries T and low bits l,
 *
 *   s <c, v> <= unit sum(T) + s <m, v> - 6 sum|w|
 *   s <u, v> <= s <c, v> + sum(l V) - 1.5 sum(V) + 1.5 sum|w - V| + s distance
 *
 * for its head u and the vector c of its high bits. The bases are the constant terms.
 */
void split_probe_init(struct code_head *head, const struct code_axes *axes, const double *v)
{
	double w[SPLIT_N], ranges[SPLIT_ROW] = {0}, widest = 0;

	head->high_base = head->low_base = 0;
	for (size_t i = 0; i < SPLIT_N; i++) {
		const int8_t value = head->pairs[i / 2][i % 2];

		w[i] = head->scale * v[i] * (double)axes->step[i];
		head->lows[i] = value;
		head->high_base += head->scale * v[i] * (double)axes->mean[i] - 6 * fabs(w[i]);
		head->low_base += 1.5 * (fabs(w[i] - value) - value);
		ranges[i % SPLIT_ROW] += 12 * fabs(w[i]);
		widest = fmax(widest, ranges[i % SPLIT_ROW]);
	}
	/* The two entries of a byte are added in eight bits, and each is rounded up. */
	head->unit = (uint16_t)(widest / (UINT8_MAX - 2) + 1);
	for (size_t i = 0; i < SPLIT_N / 2; i++) {
		const double *two = w + i / 2 + i % 2 * 2 * SPLIT_ROW, unit = head->unit;

		split_fill_table(two[0] / unit, two[SPLIT_ROW] / unit, head->highs[i / 2][i % 2]);
	}
	bytes_wipe(w, sizeof(w));
	bytes_wipe(ranges, sizeof(ranges));
}

/*
 * Angles add up at worst. So if the cosine of a probe v and a head is t or more,
 *
 *   <c, v> >= t along - sqrt(1 - t²) beside
 *
 * Each cut is lower by 1, because a kernel rounds a product down.
 */
void split_aim(const struct code_head *head, double product, struct split_query *out)
{
	const double t = fmax(product - SPLIT_COSINE_SLACK, 0), scale = head->scale;

	out->by_along = (uint16_t)floor(scale * t * 256 / SPLIT_ALONG_ONE);
	out->by_beside = (uint16_t)ceil(scale * sqrt(1 - t * t) * 256 / SPLIT_BESIDE_ONE);
	out->high_cut = (uint16_t)(int32_t)floor(-scale * SPLIT_SUM_SLACK - head->high_base - 1);
	out->low_cut =
		(uint16_t)(int32_t)floor(scale * product - head->high_base - head->low_base - 1);
}
