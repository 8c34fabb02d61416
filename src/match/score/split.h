/*
 * Split heads: heads of 128 elements in two planes of two bits. One probe reads the high bits of
 * all rows, and the low bits only of the rows that a certain bound leaves (src/match/PROOFS.md).
 *
 * In either plane, byte j of a row has the elements j, j + 32, j + 64 and j + 96, from its lowest
 * bits up. So each byte has strong axes and weak ones. A span of 16 blocks has their high parts
 * first, and then their low parts:
 *
 *   high part  columns of 64 bytes, one byte for each row: byte j for each j, then the SPLIT_AT_*
 *   low part   the 32 bytes of each row together, so that a row is in one cache line
 */
#ifndef MATCH_SCORE_SPLIT_H
#define MATCH_SCORE_SPLIT_H

#include "code_planes.h"

#define SPLIT_N    ((size_t)CODE_SPLIT_HEAD)
#define SPLIT_ROW  (SPLIT_N / 4) /* bytes of a row's bits in either part */
#define SPLIT_SPAN 16            /* blocks */
#define SPLIT_LOW  (SPLIT_ROW * SIGN_BLOCK)

/* How the high bits fit the head (split.c), and the head's distance from all four bits. */
#define SPLIT_AT_ALONG  SPLIT_LOW
#define SPLIT_AT_BESIDE (SPLIT_AT_ALONG + SIGN_BLOCK)
#define SPLIT_AT_MISS   (SPLIT_AT_BESIDE + SIGN_BLOCK)
#define SPLIT_HIGH      (SPLIT_AT_MISS + SIGN_BLOCK)

/* A distance is kept in 512ths. With the greatest one, the row always passes. */
#define SPLIT_MISS_SHIFT 7
#define SPLIT_UNFIT      UINT8_MAX

/*
 * Within a block, eight rows of the first half alternate with eight of the second. Interleaving the
 * bytes of two columns then gives the rows in order, with registers of any width.
 */
static inline size_t split_place(size_t row)
{
	return row % 8 + row / 32 * 8 + row % 32 / 8 * 16;
}

static inline size_t split_row(size_t place)
{
	return place % 8 + place / 16 * 8 + place % 16 / 8 * 32;
}

/* These two return the offsets of a block's parts. */
static inline size_t split_high_at(size_t block)
{
	return block / SPLIT_SPAN * SPLIT_SPAN * SPLIT_LOW + block * SPLIT_HIGH;
}

static inline size_t split_low_at(size_t block)
{
	return (block / SPLIT_SPAN + 1) * SPLIT_SPAN * SPLIT_HIGH + block * SPLIT_LOW;
}

/* Stores a row. `steps` and `miss` are its head in four bits, and the distance of that. */
void split_store(const struct code_axes *axes, const double *head, const uint8_t *steps,
		 uint16_t miss, size_t row, uint8_t *plane);
void split_erase(size_t row, uint8_t *plane);
/* Completes the integers of a probe whose head is v. */
void split_probe_init(struct code_head *head, const struct code_axes *axes, const double *v);
/* Prepares both tests for the least product of two heads that can reach the bar. */
void split_aim(const struct code_head *head, double product, struct split_query *out);

#endif
