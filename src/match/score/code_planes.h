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
 * Heads: blocks of 64 rows. First how far each row's steps are from its head, in 16 bits; then two
 * bytes of each row with elements 0 and 1 below and 2 and 3 above, then those of 4 to 7, and so on.
 * Steps 0..15 stand for -7.5..7.5 from the element's mean. split.h has a second layout of heads.
 */
#ifndef MATCH_SCORE_CODE_PLANES_H
#define MATCH_SCORE_CODE_PLANES_H

#include "code.h"

#define SIGN_BLOCK   CODE_SIGN_ROWS
#define NIBBLE_BLOCK CODE_NIBBLE_ROWS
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
 * Sums of heads are kept in 16 bits. Whatever passes has to fit, less the cut: twice the scale, and
 * twice what the probe's rounding can move. What does not pass is left to wrap around.
 */
#define HEAD_MAX_SCALE 15000
/* A row's distance from its steps at most, and the root of their mean square. */
#define HEAD_MAX_MISS  0.5
#define HEAD_MAX_STEPS 4.5
/* In place of the distance of a row beyond either: it passes always. */
#define HEAD_UNFIT UINT16_MAX

static inline size_t head_block_bytes(size_t n)
{
	return SIGN_BLOCK * (n / 2 + sizeof(uint16_t));
}

/* Row passes where its sum and (distance * scale >> 16), less the cut, are not negative in 16 bits.
 */
struct head_query {
	const struct code_head *head;
	uint16_t cut;
};

/*
 * A row of split heads has two tests, and fails if a result is negative in 16 bits. Its sum is the
 * unit times its entries in the tables of the high bits.
 *
 *   sum + (beside * by_beside >> 8) - (along * by_along >> 8) - high_cut
 *   sum + the products of its low bits + (distance * scale >> 16) - low_cut
 */
struct split_query {
	uint16_t by_along, by_beside, high_cut, low_cut;
};

/* The blocks of split heads that a kernel takes at once. */
#define SPLIT_MAX_BLOCKS 64

struct code_kernel {
	/*
	 * At most SIGN_BLOCKS_AT_ONCE blocks: masks[p * blocks + b] gets a bit for
	 * each row of block b that passes query p.
	 */
	void (*signs)(const uint8_t *plane, size_t blocks, size_t dim,
		      const struct sign_query *queries, size_t m, uint64_t *masks);
	/* The same for heads, whose blocks are stride bytes apart. All queries have the same n. */
	void (*heads)(const uint8_t *plane, size_t blocks, size_t stride,
		      const struct head_query *queries, size_t m, uint64_t *masks);
	/* One block: masks[p] gets a bit for each of its rows that passes. */
	void (*nibbles)(const uint8_t *block, size_t dim, const struct nibble_query *queries,
			size_t m, uint16_t *masks);
	/* Keeps those of n rows that pass; returns how many. */
	size_t (*pick)(const uint8_t *plane, size_t dim, const struct nibble_query *query,
		       uint16_t *rows, size_t n);
	/*
	 * Like `heads`, for split heads. A kernel makes the two tests of `splits`, or joins the
	 * four bits and makes the test of `queries`. Either keeps every row that reaches the bar.
	 */
	void (*split)(const uint8_t *plane, size_t blocks, const struct head_query *queries,
		      const struct split_query *splits, size_t m, uint64_t *masks);
};

void portable_heads(const uint8_t *plane, size_t blocks, size_t stride,
		    const struct head_query *queries, size_t m, uint64_t *masks);
void portable_split(const uint8_t *plane, size_t blocks, const struct head_query *queries,
		    const struct split_query *splits, size_t m, uint64_t *masks);
extern const struct code_kernel code_portable;
#if defined(__x86_64__)
size_t avx512_head_batch(const uint8_t *plane, size_t blocks, size_t stride,
			 const struct head_query *queries, size_t m, uint64_t *masks);
void avx512_heads(const uint8_t *plane, size_t blocks, size_t stride,
		  const struct head_query *queries, size_t m, uint64_t *masks);
size_t avx512_split_batch(const uint8_t *plane, size_t blocks, const struct head_query *queries,
			  size_t m, uint64_t *masks);
void avx2_split(const uint8_t *plane, size_t blocks, const struct head_query *queries,
		const struct split_query *splits, size_t m, uint64_t *masks);
void avx512_split(const uint8_t *plane, size_t blocks, const struct head_query *queries,
		  const struct split_query *splits, size_t m, uint64_t *masks);
extern const struct code_kernel code_avx2;
extern const struct code_kernel code_avx512bw;
extern const struct code_kernel code_avx512;
#elif defined(__aarch64__)
extern const struct code_kernel code_neon;
#endif

#endif
