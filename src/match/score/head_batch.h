/*
 * Compares a block of heads with many probes. The block is unpacked once, so that the inner loop
 * does nothing but multiply and add. The file that includes this defines before:
 *
 *   head_words                  a vector of uint16_t, one for each of HEAD_WORDS rows: 16 or 32
 *   head_products(steps, pair)  two unsigned bytes of each word times two signed ones, added
 *   head_scale(words, scale)    the upper halves of the unsigned products
 *   head_negative(a, b)         the sign bits of the words of a, and then of b
 *   head_hold(words)            keeps them in a register; gcc would reorder the loop and spill
 */
#ifndef MATCH_SCORE_HEAD_BATCH_H
#define MATCH_SCORE_HEAD_BATCH_H

#include "code_planes.h"

#define HEAD_VECTORS (SIGN_BLOCK / HEAD_WORDS)
/* The probes of a tile, which has eight sums in registers. */
#define HEAD_TILE (8 / HEAD_VECTORS)
/* Unpacking does not pay for fewer probes. */
#define HEAD_LEAST 4

struct head_block {
	head_words misses[HEAD_VECTORS];
	head_words steps[CODE_MAX_HEAD / 2][HEAD_VECTORS];
	uint64_t unfit;      /* rows that always pass */
	const uint8_t *next; /* what is to be prefetched next */
	size_t stride;       /* of prefetching, which is spread over all tiles */
};

static inline head_words head_batch_load(const void *at)
{
	typedef head_words anywhere __attribute__((aligned(1), may_alias));

	return *(const anywhere *)at;
}

static inline uint64_t head_batch_signs(const head_words words[HEAD_VECTORS])
{
	uint64_t signs = 0;

#pragma GCC unroll 2
	for (size_t v = 0; v < HEAD_VECTORS; v += 2)
		signs |= head_negative(words[v], words[v + 1]) << v * HEAD_WORDS;
	return signs;
}

static inline void head_batch_unpack(const uint8_t *at, size_t pairs, struct head_block *block)
{
	head_words unfit[HEAD_VECTORS], packed;

#pragma GCC unroll 4
	for (size_t v = 0; v < HEAD_VECTORS; v++, at += sizeof(packed)) {
		block->misses[v] = head_batch_load(at);
		unfit[v] = (head_words)(block->misses[v] == HEAD_UNFIT);
	}
	block->unfit = head_batch_signs(unfit);
	for (size_t i = 0; i < pairs; i += 2) {
#pragma GCC unroll 4
		for (size_t v = 0; v < HEAD_VECTORS; v++, at += sizeof(packed)) {
			packed = head_batch_load(at);
			block->steps[i][v] = packed & 0x0f0f;
			block->steps[i + 1][v] = packed >> 4 & 0x0f0f;
		}
	}
}

static inline void head_batch_add(const struct head_block *block, const struct head_query *queries,
				  size_t i, head_words sums[][HEAD_VECTORS])
{
#pragma GCC unroll 4
	for (size_t v = 0; v < HEAD_VECTORS; v++) {
		const head_words steps = head_hold(block->steps[i][v]);

#pragma GCC unroll 4
		for (size_t p = 0; p < HEAD_TILE; p++)
			sums[p][v] = head_hold(sums[p][v] +
					       head_products(steps, queries[p].head->pairs[i]));
	}
}

/* The masks of the tile's probes are pitch apart. */
static inline void head_batch_tile(struct head_block *block, const struct head_query *queries,
				   size_t pitch, uint64_t *masks)
{
	const size_t pairs = queries->head->n / 2, stride = block->stride;
	const uint8_t *next = block->next;
	head_words sums[HEAD_TILE][HEAD_VECTORS];

#pragma GCC unroll 4
	for (size_t p = 0; p < HEAD_TILE; p++)
#pragma GCC unroll 4
		for (size_t v = 0; v < HEAD_VECTORS; v++)
			sums[p][v] = head_scale(block->misses[v], queries[p].head->scale) -
				     queries[p].cut;
	for (size_t i = 0; i < pairs; i += 2, next += stride) {
		__builtin_prefetch(next, 0, 2);
		head_batch_add(block, queries, i, sums);
		head_batch_add(block, queries, i + 1, sums);
	}
	block->next = next;
#pragma GCC unroll 4
	for (size_t p = 0; p < HEAD_TILE; p++)
		masks[p * pitch] = ~head_batch_signs(sums[p]) | block->unfit;
}

/* Works like `heads` of struct code_kernel for whole tiles, and returns how many probes they have.
 */
static inline size_t head_batch(const uint8_t *plane, size_t blocks, size_t stride,
				const struct head_query *queries, size_t m, uint64_t *masks)
{
	const size_t tiles = m < HEAD_LEAST ? 0 : m / HEAD_TILE;
	struct head_block block;

	for (size_t b = 0; tiles && b < blocks; b++, plane += stride) {
		head_batch_unpack(plane, queries->head->n / 2, &block);
		block.next = plane + head_block_bytes(queries->head->n);
		block.stride = 2 * SIGN_BLOCK / tiles + 1;
		for (size_t p = 0; p < tiles * HEAD_TILE; p += HEAD_TILE)
			head_batch_tile(&block, queries + p, blocks, masks + p * blocks + b);
	}
	return tiles * HEAD_TILE;
}

#endif
