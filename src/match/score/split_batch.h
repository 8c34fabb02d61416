/*
 * Compares split heads with many probes. Both planes are joined to four bits once for each block,
 * and head_batch.h does the rest. Beside what that file needs, the includer defines:
 *
 *   head_lanes(at, stride)  16 bytes for each lane of eight words, from addresses stride apart
 *   head_zip(a, b, n, up)   in each lane, n bytes of a and n of b in turn, from their lower or
 *                           upper halves
 */
#ifndef MATCH_SCORE_SPLIT_BATCH_H
#define MATCH_SCORE_SPLIT_BATCH_H

#include "head_batch.h"
#include "split.h"

/* The words of a lane, and so the rows and words that are transposed together. */
#define SPLIT_LANE   8
#define SPLIT_WORDS  (SPLIT_ROW / 2)
#define SPLIT_INLINE static inline __attribute__((always_inline))

/* The rows of vector v are in the lower or the upper halves of the lanes from this place on. */
SPLIT_INLINE size_t split_first_place(size_t v)
{
	return v % (HEAD_VECTORS / 2) * sizeof(head_words);
}

SPLIT_INLINE bool split_is_up(size_t v)
{
	return v >= HEAD_VECTORS / 2;
}

/* Returns the distances of a vector of rows, in the unit of head_scale. */
SPLIT_INLINE head_words split_misses(const uint8_t *high, size_t v)
{
	const head_words misses = head_batch_load(high + SPLIT_AT_MISS + split_first_place(v));

	return head_zip(misses, (head_words){0}, 1, split_is_up(v)) << SPLIT_MISS_SHIFT;
}

/* Returns a bit for each row of a block that always passes. */
static inline uint64_t split_unfit(const uint8_t *high)
{
	head_words unfit[HEAD_VECTORS];

	/* Only the greatest distance carries into the sign bit. */
#pragma GCC unroll 4
	for (size_t v = 0; v < HEAD_VECTORS; v++)
		unfit[v] = split_misses(high, v) + (1 << SPLIT_MISS_SHIFT);
	return head_batch_signs(unfit);
}

/* Reads eight words of the low bits of a vector of rows. out[j] gets word first + j of each row. */
SPLIT_INLINE void split_transpose(const uint8_t *low, size_t v, size_t first,
				  head_words out[SPLIT_LANE])
{
	const size_t stride = 2 * SPLIT_ROW * SPLIT_LANE;
	head_words twos[SPLIT_LANE], fours[SPLIT_LANE];

	low += split_place(v * HEAD_WORDS) * SPLIT_ROW + 2 * first;
#pragma GCC unroll 4
	for (size_t i = 0; i < SPLIT_LANE; i += 2) {
		const head_words a = head_lanes(low + i * SPLIT_ROW, stride);
		const head_words b = head_lanes(low + (i + 1) * SPLIT_ROW, stride);

		twos[i] = head_zip(a, b, 2, false);
		twos[i + 1] = head_zip(a, b, 2, true);
	}
#pragma GCC unroll 4
	for (size_t i = 0; i < 4; i++) {
		const size_t from = i / 2 * 4 + i % 2;

		fours[2 * i] = head_zip(twos[from], twos[from + 2], 4, false);
		fours[2 * i + 1] = head_zip(twos[from], twos[from + 2], 4, true);
	}
#pragma GCC unroll 4
	for (size_t i = 0; i < 4; i++) {
		out[2 * i] = head_zip(fours[i], fours[i + 4], 8, false);
		out[2 * i + 1] = head_zip(fours[i], fours[i + 4], 8, true);
	}
}

/* Joins word j of a vector of rows. out[k] gets the steps of the pair j + k * SPLIT_WORDS. */
SPLIT_INLINE void split_steps(const uint8_t *high, size_t v, size_t j, head_words low,
			      head_words out[4])
{
	const uint8_t *column = high + 2 * j * SIGN_BLOCK + split_first_place(v);
	const head_words word = head_zip(head_batch_load(column),
					 head_batch_load(column + SIGN_BLOCK), 1, split_is_up(v));
	const head_words even = (word << 2 & 0xcccc) | (low & 0x3333);
	const head_words odd = (word & 0xcccc) | (low >> 2 & 0x3333);

	out[0] = even & 0x0f0f;
	out[1] = odd & 0x0f0f;
	out[2] = even >> 4 & 0x0f0f;
	out[3] = odd >> 4 & 0x0f0f;
}

static inline void split_join(const uint8_t *high, const uint8_t *low, struct head_block *block)
{
	head_words lows[SPLIT_LANE], steps[4];

	block->unfit = split_unfit(high);
#pragma GCC unroll 4
	for (size_t v = 0; v < HEAD_VECTORS; v++) {
		block->misses[v] = split_misses(high, v);
		for (size_t first = 0; first < SPLIT_WORDS; first += SPLIT_LANE) {
			split_transpose(low, v, first, lows);
#pragma GCC unroll 8
			for (size_t j = 0; j < SPLIT_LANE; j++) {
				split_steps(high, v, first + j, lows[j], steps);
#pragma GCC unroll 4
				for (size_t k = 0; k < 4; k++)
					block->steps[first + j + k * SPLIT_WORDS][v] = steps[k];
			}
		}
	}
}

/* Works like `split` of struct code_kernel for whole tiles. Returns how many probes they have. */
static inline size_t split_batch(const uint8_t *plane, size_t blocks,
				 const struct head_query *queries, size_t m, uint64_t *masks)
{
	const size_t tiles = m / HEAD_TILE, half = (tiles + 1) / 2;
	struct head_block block;

	if (m < HEAD_LEAST)
		return 0;
	for (size_t b = 0; b < blocks; b++) {
		split_join(plane + split_high_at(b), plane + split_low_at(b), &block);
		/* The first tiles prefetch the next high part, and the others its low part. */
		block.next = plane + split_high_at(b + 1);
		block.stride = SPLIT_HIGH / (SPLIT_N / 4) / half + 1;
		for (size_t tile = 0; tile < tiles; tile++) {
			if (tile == half)
				block.next = plane + split_low_at(b + 1);
			head_batch_tile(&block, queries + tile * HEAD_TILE, blocks,
					masks + tile * HEAD_TILE * blocks + b);
		}
	}
	return tiles * HEAD_TILE;
}

#endif
