/* The stages of a scan, and the bars that a row has to pass in each. */
#include <assert.h>
#include <math.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "kernel.h"
#include "split.h"

/* What the rounding of float32 scores and lengths can move a score by. */
#define SCORE_SLACK 3e-5
/* The same for products of heads. */
#define HEAD_SLACK 1.5e-4
/* Standard deviations of the one stage that is not certain. */
#define SIGMAS 6
/* The cosine of a random direction and its signs, sqrt(2 / pi). */
#define SIGN_RHO 0.79788456
/* Scans without signs, after they left too many rows to be worth their reading. */
#define REST 16
/* Bytes of a part that are prefetched. The hardware follows from there. */
#define PREFETCH_LEN 1024
/* Picking a row from the nibbles takes as long as scanning this many bytes, beside the row's own.
 */
#define PICK_BYTES 512
/* Blocks of heads whose masks are collected before their rows are taken. */
#define HEAD_SPAN 64

/*
 * The least cosine that a probe can have with a code whose cosine with its
 * template is rho, where its cosine with the template is t: the angles add up in
 * the worst case, cos(acos t + acos rho).
 */
static double code_worst(double t, double rho)
{
	return t * rho - sqrt((1 - rho * rho) * (1 - t * t));
}

/* Both aims are for bars above zero alone, where a bound grows with t and rho. */
static bool aim_nibbles(const struct code_probe *probe, double t, struct nibble_query *out)
{
	double scale = probe->nibble_norm * (1 << NIBBLE_CUT_SHIFT) / NIBBLE_FIT_ONE;

	t = code_worst(t, probe->nibble_rho);
	out->probe = probe;
	out->base = (int32_t)floor(7.5 * probe->nibble_sum);
	out->by_along = (int16_t)floor(scale * t);
	out->by_beside = (int16_t)-ceil(scale * sqrt(1 - t * t));
	return t > 0;
}

/*
 * The cosine of the probe's integers and a row's signs has the mean t * q * rho and
 * the variance (a - b * rho * rho) / (dim - 1), q and rho being the cosines of
 * probe and integers, template and signs. The bar SIGMAS below the mean is
 * convex in rho, so that its tangent at the usual rho never asks for more.
 */
static bool aim_signs(const struct code_probe *probe, double t, struct sign_query *out)
{
	double k = SIGMAS / sqrt((double)probe->dim - 1);
	double q = probe->sign_rho, a = 1 - t * t * q * q, b = q * q + t * t * (1 - 2 * q * q);
	double deviation = sqrt(a - b * SIGN_RHO * SIGN_RHO);
	double slope = t * q + k * b * SIGN_RHO / deviation;
	double at_zero = t * q * SIGN_RHO - k * deviation - slope * SIGN_RHO;
	double scale = probe->sign_norm * sqrt((double)probe->dim) / 2;

	assert(scale * (at_zero + slope) < INT16_MAX - probe->sign_sum);
	out->probe = probe;
	out->base = (int16_t)floor(probe->sign_sum / 2.0 + scale * at_zero);
	out->slope = (uint16_t)floor(scale * slope);
	return at_zero + slope > 0;
}

/*
 * Let B be the axes, which lengthen no vector. Then x'(I - B'B)y is a scalar product, and by Cauchy
 * and Schwarz
 *
 *   <x, y> = <Bx, By> + x'(I - B'B)y <= <Bx, By> + sqrt(|x|² - |Bx|²) sqrt(|y|² - |By|²)
 *
 * which is the product of two longer vectors u and v of unit length: what is on the axes and, as
 * one more element, the length of what is beside them. A row keeps u as steps c of the lengths h
 * from the mean m, u = m + h c + d. The probe's integers are V = s h v - e for its scale s. So
 *
 *   s <u, v> = s <m, v> + <V, c> + <e, c> + s <d, v> <= s <m, v> + <V, c> + |e| |c| + s |d| |v|
 *
 * A row has s |d| added to its sum, and |c| is limited by HEAD_MAX_STEPS; the rest is the cut's.
 */
static void aim_head(const struct code_head *head, double t, struct head_query *out)
{
	out->head = head;
	out->cut = (uint16_t)(int32_t)floor(head->base + head->scale * (t - HEAD_SLACK));
}

/* The rows of a block of signs that count. */
static uint64_t live_rows(const struct code_segment *segment, size_t block)
{
	uint64_t live = segment->live == NULL ? UINT64_MAX : segment->live[block];
	size_t left = segment->rows - block * SIGN_BLOCK;

	return left < SIGN_BLOCK ? live & ((UINT64_C(1) << left) - 1) : live;
}

static size_t blocks_of(const struct code_segment *segment)
{
	return (segment->rows + SIGN_BLOCK - 1) / SIGN_BLOCK;
}

/* Most blocks are full, and counting bits is a library call on plain x86-64. */
static uint64_t count_live(const struct code_segment *segment)
{
	uint64_t count = 0;

	for (size_t b = 0; b < blocks_of(segment); b++) {
		const uint64_t live = live_rows(segment, b);

		count += live == UINT64_MAX ? SIGN_BLOCK : (uint64_t)__builtin_popcountll(live);
	}
	return count;
}

static void take_rows(struct code_query *query, uint64_t mask, size_t first)
{
	for (; mask != 0; mask &= mask - 1)
		query->rows[query->n++] = (uint16_t)(first + (size_t)__builtin_ctzll(mask));
}

static void take_all(const struct code_segment *segment, struct code_query *query)
{
	for (size_t b = 0; b < blocks_of(segment); b++)
		take_rows(query, live_rows(segment, b), b * SIGN_BLOCK);
}

/* The part of a plane that has a row. A whole plane is one part. */
struct part {
	const uint8_t *codes; /* NULL if its rows are left out */
	size_t first, end;    /* rows */
};

static struct part part_cut(const struct code_segment *segment, const void *codes, size_t rows,
			    size_t row)
{
	const size_t first = (uint32_t)row / (uint32_t)rows * rows;

	return (struct part){codes, first,
			     first + rows < segment->rows ? first + rows : segment->rows};
}

static struct part part_of_signs(const struct code_segment *segment, size_t row)
{
	const struct code_parts *parts = segment->parts;

	if (!parts)
		return (struct part){segment->signs, 0, segment->rows};
	return part_cut(segment, parts->signs(parts->ctx, row), parts->sign_rows, row);
}

static struct part part_of_nibbles(const struct code_segment *segment, size_t row)
{
	const struct code_parts *parts = segment->parts;

	if (!parts)
		return (struct part){segment->nibbles, 0, segment->rows};
	return part_cut(segment, parts->nibbles(parts->ctx, row), parts->nibble_rows, row);
}

/*
 * The hardware does not know where the next part is. So while a part is scanned, the beginning of
 * the next one is prefetched.
 */
static void part_prefetch(const struct part *next, size_t from, size_t len)
{
	for (size_t at = from; next->codes && at < from + len && at < PREFETCH_LEN;
	     at += CODE_ALIGN)
		__builtin_prefetch(next->codes + at, 0, 2);
}

/* The codes of rows just found are wanted as soon as their segment's signs are through. */
static void fetch_nibbles(const struct code_segment *segment, const struct code_query *query,
			  size_t from)
{
	size_t dim = query->probe->dim;

	for (size_t i = from; i < query->n; i++) {
		const struct part part = part_of_nibbles(segment, query->rows[i]);
		const size_t row = query->rows[i] - part.first;
		const uint8_t *block, *code;

		if (!part.codes)
			continue;
		block = part.codes + row / NIBBLE_BLOCK * nibble_block_bytes(dim);
		code = block + row % NIBBLE_BLOCK * dim / 2;
		for (size_t k = 0; k < dim / 2; k += 64)
			__builtin_prefetch(code + k, 0, 2);
		__builtin_prefetch(block + NIBBLE_BLOCK * dim / 2, 0, 2);
	}
}

/* The queries of one stage: what the kernel needs, and where the rows go. */
struct by_signs {
	struct sign_query aim[CODE_MAX_PROBES];
	struct head_query heads[CODE_MAX_PROBES];   /* in place of aim, where there are heads */
	struct split_query splits[CODE_MAX_PROBES]; /* beside those, if the heads are split */
	struct nibble_query next[CODE_MAX_PROBES];
	struct code_query *query[CODE_MAX_PROBES];
	size_t m;
};

struct by_nibbles {
	struct nibble_query aim[CODE_MAX_PROBES];
	struct code_query *query[CODE_MAX_PROBES];
	size_t m;
};

static bool aim_first(const struct code_segment *segment, const struct code_query *query, double t,
		      struct by_signs *stage)
{
	const bool has_signs = segment->parts ? segment->parts->sign_rows : !!segment->signs;

	if (!segment->heads)
		return query->mode == CODE_FAST && has_signs &&
		       aim_signs(query->probe, t, &stage->aim[stage->m]);
	aim_head(query->head, t, &stage->heads[stage->m]);
	if (query->head->is_split)
		split_aim(query->head, t - HEAD_SLACK, &stage->splits[stage->m]);
	return true;
}

static void scan_signs_part(const struct code_segment *segment, size_t dim,
			    const struct by_signs *stage, const struct part *part,
			    const struct part *next)
{
	const struct code_kernel *kernel = score_kernel()->codes;
	const size_t first = part->first / SIGN_BLOCK,
		     end = (part->end + SIGN_BLOCK - 1) / SIGN_BLOCK;
	uint64_t masks[CODE_MAX_PROBES * SIGN_BLOCKS_AT_ONCE], live[SIGN_BLOCKS_AT_ONCE];

	for (size_t b = first; b < end; b += SIGN_BLOCKS_AT_ONCE) {
		const size_t at = (b - first) * sign_block_bytes(dim);
		size_t blocks = end - b;
		uint64_t any = 0;

		blocks = blocks < SIGN_BLOCKS_AT_ONCE ? blocks : SIGN_BLOCKS_AT_ONCE;
		for (size_t i = 0; i < blocks; i++)
			any |= live[i] = live_rows(segment, b + i);
		if (any == 0)
			continue;
		part_prefetch(next, at, blocks * sign_block_bytes(dim));
		kernel->signs(part->codes + at, blocks, dim, stage->aim, stage->m, masks);
		for (size_t p = 0; p < stage->m; p++) {
			size_t from = stage->query[p]->n;

			for (size_t i = 0; i < blocks; i++)
				take_rows(stage->query[p], masks[p * blocks + i] & live[i],
					  (b + i) * SIGN_BLOCK);
			fetch_nibbles(segment, stage->query[p], from);
		}
	}
}

static void scan_signs(const struct code_segment *segment, size_t dim, const struct by_signs *stage)
{
	struct part part, next = {0};

	if (segment->rows)
		next = part_of_signs(segment, 0);
	while (next.end) {
		part = next;
		next = part.end < segment->rows ? part_of_signs(segment, part.end)
						: (struct part){0};
		if (part.codes)
			scan_signs_part(segment, dim, stage, &part, &next);
	}
}

/* The rows of up to HEAD_SPAN blocks that pass for one probe. */
struct head_span {
	uint64_t blocks; /* those with any such row; only they have a mask */
	uint64_t masks[HEAD_SPAN];
};

/*
 * A core reads several distant streams up to twice as fast as one, so the kernel gets one block
 * from each quarter of the n at a time.
 */
static void scan_heads_span(const uint8_t *plane, size_t n, const struct by_signs *stage,
			    struct head_span *spans)
{
	const size_t bytes = head_block_bytes(stage->heads->head->n), m = stage->m;
	const size_t apart = (n + SIGN_BLOCKS_AT_ONCE - 1) / SIGN_BLOCKS_AT_ONCE;
	uint64_t found[CODE_MAX_PROBES * SIGN_BLOCKS_AT_ONCE];
	size_t blocks = SIGN_BLOCKS_AT_ONCE;

	for (size_t p = 0; p < CODE_MAX_PROBES; p++)
		spans[p].blocks = 0;
	for (size_t b = 0; b < apart; b++) {
		while (b + (blocks - 1) * apart >= n)
			blocks--;
		score_kernel()->codes->heads(plane + b * bytes, blocks, apart * bytes, stage->heads,
					     m, found);
		for (size_t i = 0; i < m * blocks; i++) {
			if (!found[i])
				continue;
			spans[i / blocks].blocks |= UINT64_C(1) << (b + i % blocks * apart);
			spans[i / blocks].masks[b + i % blocks * apart] = found[i];
		}
	}
}

static void scan_heads(const struct code_segment *segment, const struct by_signs *stage)
{
	const size_t bytes = head_block_bytes(stage->heads->head->n), blocks = blocks_of(segment);
	struct head_span spans[CODE_MAX_PROBES];

	for (size_t first = 0; first < blocks; first += HEAD_SPAN) {
		const size_t n = blocks - first < HEAD_SPAN ? blocks - first : HEAD_SPAN;

		scan_heads_span((const uint8_t *)segment->heads + first * bytes, n, stage, spans);
		for (size_t p = 0; p < stage->m; p++) {
			const size_t from = stage->query[p]->n;

			for (uint64_t left = spans[p].blocks; left; left &= left - 1) {
				const size_t b = first + (size_t)__builtin_ctzll(left);

				take_rows(stage->query[p],
					  spans[p].masks[b - first] & live_rows(segment, b),
					  b * SIGN_BLOCK);
			}
			fetch_nibbles(segment, stage->query[p], from);
		}
	}
}

static void scan_split(const struct code_segment *segment, const struct by_signs *stage)
{
	const size_t blocks = blocks_of(segment);
	uint64_t masks[CODE_MAX_PROBES * SPLIT_MAX_BLOCKS];

	for (size_t first = 0; first < blocks; first += SPLIT_MAX_BLOCKS) {
		const size_t n =
			blocks - first < SPLIT_MAX_BLOCKS ? blocks - first : SPLIT_MAX_BLOCKS;
		const uint64_t *mask = masks;

		score_kernel()->codes->split((const uint8_t *)segment->heads + split_high_at(first),
					     n, stage->heads, stage->splits, stage->m, masks);
		for (size_t p = 0; p < stage->m; p++) {
			const size_t from = stage->query[p]->n;

			for (size_t b = first; b < first + n; b++, mask++) {
				if (*mask)
					take_rows(stage->query[p], *mask & live_rows(segment, b),
						  b * SIGN_BLOCK);
			}
			fetch_nibbles(segment, stage->query[p], from);
		}
	}
}

/* Keeps the query's rows that pass by their nibbles. */
static void pick_rows(const struct code_segment *segment, size_t dim,
		      const struct nibble_query *aim, struct code_query *query)
{
	const struct code_kernel *kernel = score_kernel()->codes;
	uint16_t *rows = query->rows;
	size_t kept = 0;

	for (size_t i = 0; i < query->n;) {
		const struct part part = part_of_nibbles(segment, rows[i]);
		size_t n = 0;

		while (i < query->n && rows[i] < part.end)
			rows[kept + n++] = (uint16_t)(rows[i++] - part.first);
		n = part.codes ? kernel->pick(part.codes, dim, aim, rows + kept, n) : 0;
		for (; n; n--, kept++)
			rows[kept] = (uint16_t)(rows[kept] + part.first);
	}
	query->n = kept;
}

/* Signs pay where what they leave costs less than the reading they save. */
static void pace(struct code_query *query, uint64_t live)
{
	const size_t dim = query->probe->dim;

	if (query->n * (dim / 2 + PICK_BYTES) > live * (dim / 2 - dim / 8))
		query->rest = REST;
}

static void settle_signs(const struct code_segment *segment, size_t dim,
			 const struct by_signs *stage, uint64_t live)
{
	for (size_t p = 0; p < stage->m; p++) {
		struct code_query *query = stage->query[p];

		query->by_signs += query->n;
		pace(query, live);
		pick_rows(segment, dim, &stage->next[p], query);
	}
}

static void scan_nibbles_part(const struct code_segment *segment, size_t dim,
			      const struct by_nibbles *stage, const struct part *part,
			      const struct part *next)
{
	const struct code_kernel *kernel = score_kernel()->codes;
	uint16_t masks[CODE_MAX_PROBES];

	for (size_t first = part->first; first < part->end; first += NIBBLE_BLOCK) {
		const size_t at = (first - part->first) / NIBBLE_BLOCK * nibble_block_bytes(dim);
		uint16_t live =
			(uint16_t)(live_rows(segment, first / SIGN_BLOCK) >> first % SIGN_BLOCK);

		if (live == 0)
			continue;
		part_prefetch(next, at, nibble_block_bytes(dim));
		kernel->nibbles(part->codes + at, dim, stage->aim, stage->m, masks);
		for (size_t p = 0; p < stage->m; p++)
			take_rows(stage->query[p], masks[p] & live, first);
	}
}

static void scan_nibbles(const struct code_segment *segment, size_t dim,
			 const struct by_nibbles *stage)
{
	struct part part, next = {0};

	if (segment->rows)
		next = part_of_nibbles(segment, 0);
	while (next.end) {
		part = next;
		next = part.end < segment->rows ? part_of_nibbles(segment, part.end)
						: (struct part){0};
		if (part.codes)
			scan_nibbles_part(segment, dim, stage, &part, &next);
	}
}

void code_scan(const struct code_segment *segment, struct code_query *queries, size_t m)
{
	struct by_signs signs = {.m = 0};
	struct by_nibbles nibbles = {.m = 0};
	const uint64_t live = count_live(segment);
	size_t dim;

	assert(m > 0 && m <= CODE_MAX_PROBES && segment->rows <= CODE_MAX_ROWS);
	dim = queries[0].probe->dim;
	for (size_t p = 0; p < m; p++) {
		struct code_query *query = &queries[p];
		double t = fmin((double)query->bar - SCORE_SLACK, 1);
		bool rests = query->rest > 0;

		assert(query->probe->dim == dim);
		query->n = 0;
		query->seen += live;
		if (rests)
			query->rest--;
		if (t <= 0 || !aim_nibbles(query->probe, t, &nibbles.aim[nibbles.m])) {
			take_all(segment, query);
		} else if (!rests && aim_first(segment, query, t, &signs)) {
			signs.next[signs.m] = nibbles.aim[nibbles.m];
			signs.query[signs.m++] = query;
		} else {
			nibbles.query[nibbles.m++] = query;
		}
	}
	if (signs.m > 0 && segment->heads && signs.heads->head->is_split)
		scan_split(segment, &signs);
	else if (signs.m > 0 && segment->heads)
		scan_heads(segment, &signs);
	else if (signs.m > 0)
		scan_signs(segment, dim, &signs);
	settle_signs(segment, dim, &signs, live);
	if (nibbles.m > 0)
		scan_nibbles(segment, dim, &nibbles);
	for (size_t p = 0; p < m; p++)
		queries[p].by_nibbles += queries[p].n;
}
