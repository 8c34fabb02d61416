/*
 * A probe q becomes the integers P = s q + e, with one scale s for all probes. A row's code v has
 * the length A along its template x and B beside it. If <q, x> >= t, then by (1) of
 * src/match/PROOFS.md
 *
 *   <P, v> = s <q, v> + <e, v> >= s (A t - B sqrt(1 - t²)) - |e| (A + B)
 *
 * With the largest |e| of all probes, the right side is one cut for each row.
 */
#include "screen.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/priority.h"
#include "kernel.h"
#include "screen_kernel.h"

/* What the rounding of float32 scores and lengths can move a score by. */
#define SCREEN_SLACK 3e-5
/* The standard deviation of a probe's integers. Few then exceed 127, and those count in e. */
#define SCREEN_DEVIATION 24
/* The scan calls priority_offer after this many products of a block and a group: about 0.1 ms. */
#define SCREEN_OFFER 256

struct screen {
	size_t m, dim;
	bool takes_all;             /* the bar is too low for a bound */
	double by_along, by_beside; /* a row's cut, from its struct nibble_fit */
	double margin;
	_Alignas(CODE_ALIGN) uint8_t groups[];
};

static void portable_screen_unpack(const uint8_t *codes, struct screen_block *block)
{
	for (size_t row = 0; row < NIBBLE_BLOCK; row++) {
		for (size_t j = 0; j < block->half; j++, codes++)
			block->steps[row][j] =
				((*codes & 15u) | (*codes >> 4 & 15u) << 8) * 0x10001u;
	}
}

static uint32_t portable_screen_row(const struct screen_block *block, size_t row,
				    const struct screen_group *group)
{
	uint16_t sums[SCREEN_GROUP];
	uint32_t mask = 0;

	memcpy(sums, group->start, sizeof(sums));
	for (size_t j = 0; j < block->half; j++) {
		const int low = block->steps[row][j] & 15, high = block->steps[row][j] >> 8 & 15;

		for (size_t p = 0; p < SCREEN_GROUP; p++)
			sums[p] = (uint16_t)(sums[p] + low * group->pairs[j][p][0] +
					     high * group->pairs[j][p][1]);
	}
	for (size_t p = 0; p < SCREEN_GROUP; p++)
		mask |= (uint32_t)((int16_t)sums[p] > block->cuts[row]) << p;
	return mask;
}

static bool portable_screen_multiply(const struct screen_block *block,
				     const struct screen_group *group, uint32_t masks[NIBBLE_BLOCK])
{
	uint32_t any = 0;

	for (size_t row = 0; row < NIBBLE_BLOCK; row++)
		any |= masks[row] = portable_screen_row(block, row, group);
	return any;
}

const struct screen_kernel screen_portable = {portable_screen_unpack, portable_screen_multiply};

static const struct screen_kernel *screen_kernel(void)
{
#if defined(__x86_64__)
	/* score_init chooses these two only if the processor has AVX-512BW. */
	if (score_kernel() == &score_avx512 || score_kernel() == &score_avx512bw)
		return &screen_avx512bw;
	if (score_kernel() != &score_portable)
		return &screen_avx2;
#endif
	return &screen_portable;
}

/* Returns the offset of a probe's group. For the end of the last group, that is the total size. */
static size_t screen_offset(size_t probe, size_t dim)
{
	return probe / SCREEN_GROUP * (sizeof(struct screen_group) + SCREEN_GROUP * dim);
}

static size_t screen_bytes(size_t m, size_t dim)
{
	return sizeof(struct screen) + screen_offset(m + SCREEN_GROUP - 1, dim);
}

/* |P| <= s + sqrt(dim) / 2 and |v| <= 7.5 sqrt(dim), so that <P, v> fits 16 bits with room. */
static double screen_scale(size_t dim)
{
	const double root = sqrt((double)dim);

	return fmin(SCREEN_DEVIATION * root, INT16_MAX / (7.5 * root) - root);
}

/* Puts a probe into its group, and returns |e|. */
static double screen_add(struct screen *screen, size_t p, const float *probe)
{
	struct screen_group *group = (void *)(screen->groups + screen_offset(p, screen->dim));
	const double scale = screen_scale(screen->dim);
	const size_t half = screen->dim / 2;
	double error = 0;
	int sum = 0;

	for (size_t i = 0; i < screen->dim; i++) {
		const double exact = scale * (double)probe[i];
		const int rounded = exact >= INT8_MAX    ? INT8_MAX
				    : exact <= -INT8_MAX ? -INT8_MAX
							 : (int)(exact + 128.5) - 128;

		group->pairs[i < half ? i : i - half][p % SCREEN_GROUP][i >= half] =
			(int8_t)rounded;
		error += (exact - rounded) * (exact - rounded);
		sum += rounded;
	}
	/* Steps of 0 to 15 stand for -7.5 to 7.5. */
	group->start[p % SCREEN_GROUP] = (int16_t)(uint16_t) - (int)floor(7.5 * sum);
	return sqrt(error);
}

struct screen *screen_new(const float *probes, size_t m, size_t dim, float bar)
{
	struct screen *screen = aligned_alloc(CODE_ALIGN, screen_bytes(m, dim));
	const double t = fmin((double)bar - SCREEN_SLACK, 1), scale = screen_scale(dim);
	double error = 0;

	assert(dim <= SCREEN_MAX_DIM && dim % 16 == 0);
	if (!screen)
		return NULL;
	memset(screen, 0, screen_bytes(m, dim));
	screen->m = m;
	screen->dim = dim;
	for (size_t p = 0; p < m; p++)
		error = fmax(error, screen_add(screen, p, probes + p * dim));
	screen->takes_all = t <= 0;
	screen->by_along = (scale * t - error) / NIBBLE_FIT_ONE;
	screen->by_beside = -(scale * sqrt(fmax(1 - t * t, 0)) + error) / NIBBLE_FIT_ONE;
	/* A is rounded down by far less than 1. The 2 makes the cut strict, and rounds it down. */
	screen->margin = error + 2;
	return screen;
}

void screen_free(struct screen *screen)
{
	if (screen)
		bytes_wipe(screen, screen_bytes(screen->m, screen->dim));
	free(screen);
}

static int16_t screen_cut(const struct screen *screen, const uint8_t *fits, size_t row)
{
	struct nibble_fit fit;
	double cut;

	memcpy(&fit, fits + row * sizeof(fit), sizeof(fit));
	cut = screen->by_along * fit.along + screen->by_beside * fit.beside - screen->margin;
	if (screen->takes_all || cut <= INT16_MIN)
		return INT16_MIN;
	return cut < INT16_MAX ? (int16_t)cut : INT16_MAX;
}

/* Rows that do not count get a cut that no sum exceeds. Returns whether any row counts. */
static bool screen_set_cuts(const struct screen *screen, const struct code_segment *segment,
			    size_t first, const uint8_t *codes, struct screen_block *block)
{
	bool any = false;

	for (size_t i = 0; i < NIBBLE_BLOCK; i++) {
		const size_t row = first + i;
		const bool counts = row < segment->rows &&
				    (!segment->live || segment->live[row / 64] >> row % 64 & 1);

		block->cuts[i] = INT16_MAX;
		if (counts)
			block->cuts[i] = screen_cut(screen, codes + NIBBLE_BLOCK * block->half, i);
		any |= counts;
	}
	return any;
}

static void screen_report(const struct screen *screen, const uint32_t masks[NIBBLE_BLOCK],
			  size_t first_probe, size_t first_row,
			  void (*found)(void *ctx, size_t probe, size_t row), void *ctx)
{
	for (size_t i = 0; i < NIBBLE_BLOCK; i++) {
		for (uint32_t mask = masks[i]; mask; mask &= mask - 1) {
			const size_t probe = first_probe + (size_t)__builtin_ctz(mask);

			if (probe < screen->m)
				found(ctx, probe, first_row + i);
		}
	}
}

/* Returns the block of the nibble plane that begins with a row; NULL if it is left out. */
static const uint8_t *screen_find_block(const struct code_segment *segment, size_t row, size_t dim)
{
	const struct code_parts *parts = segment->parts;
	const uint8_t *part = parts ? parts->nibbles(parts->ctx, row) : segment->nibbles;
	const size_t within = parts ? row % parts->nibble_rows : row;

	return part ? part + within / NIBBLE_BLOCK * nibble_block_bytes(dim) : NULL;
}

void screen_scan(const struct screen *screen, const struct code_segment *segment,
		 void (*found)(void *ctx, size_t probe, size_t row), void *ctx)
{
	const struct screen_kernel *kernel = screen_kernel();
	struct screen_block block = {.half = screen->dim / 2};
	uint32_t masks[NIBBLE_BLOCK];
	size_t products = 0;

	for (size_t first = 0; first < segment->rows; first += NIBBLE_BLOCK) {
		const uint8_t *codes = screen_find_block(segment, first, screen->dim);

		if (!codes || !screen_set_cuts(screen, segment, first, codes, &block))
			continue;
		kernel->unpack(codes, &block);
		for (size_t p = 0; p < screen->m; p += SCREEN_GROUP) {
			const void *group = screen->groups + screen_offset(p, screen->dim);

			if (kernel->multiply(&block, group, masks))
				screen_report(screen, masks, p, first, found, ctx);
			if (++products % SCREEN_OFFER == 0)
				priority_offer();
		}
	}
	bytes_wipe(&block, sizeof(block));
}
