/* The batch kernels at the width of AVX-512, with their instructions in plain C. */
#ifndef TESTS_SCORE_WIDE_H
#define TESTS_SCORE_WIDE_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#define HEAD_WORDS ((size_t)32)
typedef uint16_t head_words __attribute__((vector_size(2 * HEAD_WORDS)));

static inline head_words head_products(head_words steps, const int8_t pair[4])
{
	return (steps & 255) * (uint16_t)pair[0] + (steps >> 8) * (uint16_t)pair[1];
}

static inline head_words head_scale(head_words words, uint16_t scale)
{
	for (size_t i = 0; i < 32; i++)
		words[i] = (uint16_t)((uint32_t)words[i] * scale >> 16);
	return words;
}

static inline uint64_t head_negative(head_words a, head_words b)
{
	uint64_t signs = 0;

	for (size_t i = 0; i < 32; i++)
		signs |= (uint64_t)(a[i] >> 15) << i | (uint64_t)(b[i] >> 15) << (32 + i);
	return signs;
}

static inline head_words head_lanes(const uint8_t *at, size_t stride)
{
	head_words words;

	for (size_t lane = 0; lane < 4; lane++)
		memcpy((uint8_t *)&words + 16 * lane, at + lane * stride, 16);
	return words;
}

static inline head_words head_zip(head_words a, head_words b, size_t n, bool up)
{
	head_words words;

	for (size_t at = 0; at < sizeof(words); at += n)
		memcpy((uint8_t *)&words + at,
		       (uint8_t *)(at / n % 2 ? &b : &a) + at / 16 * 16 + (up ? 8 : 0) +
			       at % 16 / (2 * n) * n,
		       n);
	return words;
}

#define head_hold(words) (words)
#include "match/score/split_batch.h"

#endif
