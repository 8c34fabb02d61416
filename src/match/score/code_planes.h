/*
 * The layout of the planes and what a kernel does with them. Everything after
 * code_probe_init is arithmetic on integers, so every kernel finds the same rows.
 *
 * Sign plane: blocks of 64 rows. Byte j of the 64 rows' codes (elements 8j..8j+7,
 * lowest bit first) stands together, dim/8 times 64 bytes; then come 64 bytes of
 * cosines in 256ths, rounded down. Within 64 bytes row r stands at sign_place(r),
 * so that the even and the odd bytes hold 32 rows in order each.
 *
 * Nibble plane: blocks of 16 rows. A row's code is dim/2 bytes: byte j holds
 * element j below and element j + dim/2 above, as steps 0..15 that stand for
 * -7.5..7.5. After the 16 codes come 16 pairs (struct nibble_fit).
 *
 * Heads: blocks of 64 rows. First what is to be added to each row's sum, in 16 bits; then elements
 * 0 and 1 of all rows, elements 2 and 3, and so on. An element has HEAD_LIMIT added, so that it is
 * not negative.
 */
#ifndef MATCH_SCORE_CODE_PLANES_H
#define MATCH_SCORE_CODE_PLANES_H

#include "code.h"

#define SIGN_BLOCK   64
#define NIBBLE_BLOCK 16
/* Blocks of signs a kernel takes at once: they stay in the first cache. */
#define SIGN_BLOCKS_AT_ONCE 4

/*
 * How a code fits its template: the template's component along the code, and the
 * code's component beside the template, in 128ths of a step; rounded against us.
 */
struct nibble_fit {
	int16_t along, beside;
};

#define NIBBLE_FIT_ONE 128

static inline size_t sign_place(size_t row)
{
	return row % 32 * 2 + row / 32;
}

static inline size_t sign_block_bytes(size_t dim)
{
	return SIGN_BLOCK * (dim / 8 + 1);
}

static inline size_t nibble_block_bytes(size_t dim)
{
	return NIBBLE_BLOCK * (dim / 2 + sizeof(struct nibble_fit));
}

/* Row passes where its sum reaches base + (cosine * slope >> 8), all within 16 bits. */
struct sign_query {
	const struct code_probe *probe;
	int16_t base;
	uint16_t slope;
};

/* Row passes where its sum reaches base + ((along * by_along + beside * by_beside) >> 10). */
struct nibble_query {
	const struct code_probe *probe;
	int32_t base;
	int16_t by_along, by_beside;
};

#define NIBBLE_CUT_SHIFT 10

/*
 * Sums of heads are kept in 16 bits. Two products of a row's element, with HEAD_LIMIT added, and a
 * probe's must fit: 2 * 2 * HEAD_LIMIT * HEAD_LIMIT. So must whatever passes, less the cut; what
 * does not is left to wrap around.
 */
#define HEAD_LIMIT      90
#define HEAD_SCALE      181.0
#define HEAD_ONE        (HEAD_SCALE * HEAD_SCALE)
#define HEAD_MISS_MAX   0.06 /* of a row; one with more passes always */
#define HEAD_LENGTH_MAX 1.02

static inline size_t head_block_bytes(size_t n)
{
	return SIGN_BLOCK * (n + sizeof(int16_t));
}

/* Row passes where its sum and what is added to it, less the cut, are not negative in 16 bits. */
struct head_query {
	const struct code_head *head;
	uint16_t cut;
};

struct code_kernel {
	/*
	 * At most SIGN_BLOCKS_AT_ONCE blocks: masks[p * blocks + b] gets a bit for
	 * each row of block b that passes query p.
	 */
	void (*signs)(const uint8_t *plane, size_t blocks, size_t dim,
		      const struct sign_query *queries, size_t m, uint64_t *masks);
	/* The same for heads; all queries have as many elements. */
	void (*heads)(const uint8_t *plane, size_t blocks, const struct head_query *queries,
		      size_t m, uint64_t *masks);
	/* One block: masks[p] gets a bit for each of its rows that passes. */
	void (*nibbles)(const uint8_t *block, size_t dim, const struct nibble_query *queries,
			size_t m, uint16_t *masks);
	/* Keeps those of n rows that pass; returns how many. */
	size_t (*pick)(const uint8_t *plane, size_t dim, const struct nibble_query *query,
		       uint16_t *rows, size_t n);
};

void portable_heads(const uint8_t *plane, size_t blocks, const struct head_query *queries, size_t m,
		    uint64_t *masks);
extern const struct code_kernel code_portable;
#if defined(__x86_64__)
void avx2_heads(const uint8_t *plane, size_t blocks, const struct head_query *queries, size_t m,
		uint64_t *masks);
extern const struct code_kernel code_avx2;
extern const struct code_kernel code_avx512;
#elif defined(__aarch64__)
extern const struct code_kernel code_neon;
#endif

#endif
