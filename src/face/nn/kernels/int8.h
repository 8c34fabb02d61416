/*
 * The format of products in 8-bit integers. It needs no calibration: each pixel is quantised while
 * the network runs, to 256 levels between its least and its greatest value. Weights are symmetric,
 * with a scale for each channel.
 *
 * A word holds four inputs, and a block four words. The blocks of a pixel are followed by its
 * scale and the value of the byte 0. Those of a channel are followed by its scale and the sum of
 * its rounded weights. Channels are interleaved word by word, in groups of NN_LANES.
 *
 * On x86-64 without VNNI, products are summed in 16 bits within a block, one sum for each half of a
 * word. This "narrow" format keeps the eight weights of such a sum so small that no input can
 * overflow it. Each block has a fifth word, with a 16-bit multiplier for each of its two sums.
 */
#ifndef FACE_NN_INT8_H
#define FACE_NN_INT8_H

#include <stdbool.h>
#include <stddef.h>

#define INT8_STEPS  4   /* words of inputs in a block */
#define INT8_BLOCK  16  /* inputs in a block */
#define INT8_LEVELS 255 /* the greatest quantised input */

static inline size_t int8_blocks(size_t k)
{
	return (k + INT8_BLOCK - 1) / INT8_BLOCK;
}

static inline size_t int8_words(size_t k, bool narrow)
{
	return int8_blocks(k) * (INT8_STEPS + narrow) + 2;
}

/* Packs weights[channel * k + i] of n channels. k is at most NN_MAX_INT_DEPTH. */
void int8_pack(const float *weights, size_t n, size_t k, bool narrow, void *to);

#endif
