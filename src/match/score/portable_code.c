/* The reference: plain C over the tables of four. */

#include <string.h>

#include "split.h"

static int sign_cut(const struct sign_query *query, uint8_t cosine)
{
	return query->base + (cosine * query->slope >> 8);
}

static uint64_t portable_sign_block(const uint8_t *block, size_t dim,
				    const struct sign_query *query)
{
	int sums[SIGN_BLOCK] = {0};
	uint64_t mask = 0;

	for (size_t j = 0; j < dim / 8; j++)
		for (size_t i = 0; i < SIGN_BLOCK; i++) {
			uint8_t bits = block[j * SIGN_BLOCK + i];

			sums[i] += query->probe->by_four[2 * j][bits & 15] +
				   query->probe->by_four[2 * j + 1][bits >> 4];
		}
	for (size_t row = 0; row < SIGN_BLOCK; row++) {
		size_t place = sign_place(row);
		uint8_t cosine = block[dim / 8 * SIGN_BLOCK + place];

		mask |= (uint64_t)(sums[place] >= sign_cut(query, cosine)) << row;
	}
	return mask;
}

static void portable_signs(const uint8_t *plane, size_t blocks, size_t dim,
			   const struct sign_query *queries, size_t m, uint64_t *masks)
{
	for (size_t p = 0; p < m; p++)
		for (size_t b = 0; b < blocks; b++)
			masks[p * blocks + b] = portable_sign_block(
				plane + b * sign_block_bytes(dim), dim, &queries[p]);
}

static uint64_t portable_head_block(const uint8_t *block, const struct head_query *query)
{
	const uint8_t *steps = block + SIGN_BLOCK * sizeof(uint16_t);
	uint16_t misses[SIGN_BLOCK], sums[SIGN_BLOCK];
	uint64_t mask = 0;

	memcpy(misses, block, sizeof(misses));
	for (size_t row = 0; row < SIGN_BLOCK; row++)
		sums[row] =
			(uint16_t)(((uint32_t)misses[row] * query->head->scale >> 16) - query->cut);
	for (size_t i = 0; i < query->head->n / 2; i += 2) {
		const int8_t *low = query->head->pairs[i], *high = query->head->pairs[i + 1];

		for (size_t row = 0; row < SIGN_BLOCK; row++, steps += 2)
			sums[row] =
				(uint16_t)(sums[row] + (steps[0] & 15) * low[0] +
					   (steps[1] & 15) * low[1] + (steps[0] >> 4) * high[0] +
					   (steps[1] >> 4) * high[1]);
	}
	for (size_t row = 0; row < SIGN_BLOCK; row++)
		mask |= (uint64_t)(sums[row] <= INT16_MAX || misses[row] == HEAD_UNFIT) << row;
	return mask;
}

void portable_heads(const uint8_t *plane, size_t blocks, size_t stride,
		    const struct head_query *queries, size_t m, uint64_t *masks)
{
	for (size_t p = 0; p < m; p++)
		for (size_t b = 0; b < blocks; b++)
			masks[p * blocks + b] =
				portable_head_block(plane + b * stride, &queries[p]);
}

static bool portable_split_passes(const uint8_t *plane, size_t row, const struct code_head *head,
				  const struct split_query *query)
{
	const size_t place = split_place(row % SIGN_BLOCK);
	const uint8_t *high = plane + split_high_at(row / SIGN_BLOCK) + place;
	const uint8_t *low = plane + split_low_at(row / SIGN_BLOCK) + place * SPLIT_ROW;
	int sum = 0;

	if (high[SPLIT_AT_MISS] == SPLIT_UNFIT)
		return true;
	for (size_t j = 0; j < SPLIT_ROW; j++)
		sum += head->highs[j][0][high[j * SIGN_BLOCK] & 15] +
		       head->highs[j][1][high[j * SIGN_BLOCK] >> 4];
	sum *= head->unit;
	if ((uint16_t)(sum + (high[SPLIT_AT_BESIDE] * query->by_beside >> 8) -
		       (high[SPLIT_AT_ALONG] * query->by_along >> 8) - query->high_cut) > INT16_MAX)
		return false;
	for (size_t i = 0; i < SPLIT_N; i++)
		sum += (low[i % SPLIT_ROW] >> i / SPLIT_ROW * 2 & 3) * head->lows[i];
	return (uint16_t)(sum + ((high[SPLIT_AT_MISS] << SPLIT_MISS_SHIFT) * head->scale >> 16) -
			  query->low_cut) <= INT16_MAX;
}

void portable_split(const uint8_t *plane, size_t blocks, const struct head_query *queries,
		    const struct split_query *splits, size_t m, uint64_t *masks)
{
	memset(masks, 0, m * blocks * sizeof(*masks));
	for (size_t p = 0; p < m; p++, masks += blocks) {
		for (size_t row = 0; row < blocks * SIGN_BLOCK; row++) {
			if (portable_split_passes(plane, row, queries[p].head, &splits[p]))
				masks[row / SIGN_BLOCK] |= UINT64_C(1) << row % SIGN_BLOCK;
		}
	}
}

static int32_t row_sum(const uint8_t *code, size_t dim, const struct code_probe *probe)
{
	int32_t sum = 0;

	for (size_t j = 0; j < dim / 2; j++)
		sum += (code[j] & 15) * probe->halves[0][j] + (code[j] >> 4) * probe->halves[1][j];
	return sum;
}

#include "code_rows.h"

static void portable_nibbles(const uint8_t *block, size_t dim, const struct nibble_query *queries,
			     size_t m, uint16_t *masks)
{
	for (size_t p = 0; p < m; p++)
		masks[p] = passing_rows(block, dim, &queries[p]);
}

const struct code_kernel code_portable = {portable_signs, portable_heads, portable_nibbles, pick,
					  portable_split};
