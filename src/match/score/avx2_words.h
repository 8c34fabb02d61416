/* What head_batch.h and split_batch.h need of AVX2: 16 rows in a register. */
#ifndef MATCH_SCORE_AVX2_WORDS_H
#define MATCH_SCORE_AVX2_WORDS_H

#include <immintrin.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#define HEAD_WORDS ((size_t)16)
typedef uint16_t head_words __attribute__((vector_size(2 * HEAD_WORDS)));

static inline __m256i avx2_pair(const int8_t pair[4])
{
	int32_t twice;

	memcpy(&twice, pair, sizeof(twice));
	return _mm256_set1_epi32(twice);
}

static inline head_words head_products(head_words steps, const int8_t pair[4])
{
	return (head_words)_mm256_maddubs_epi16((__m256i)steps, avx2_pair(pair));
}

static inline head_words head_scale(head_words words, uint16_t scale)
{
	return (head_words)_mm256_mulhi_epu16((__m256i)words, _mm256_set1_epi16((short)scale));
}

static inline uint64_t head_negative(head_words a, head_words b)
{
	const __m256i both = _mm256_packs_epi16((__m256i)a, (__m256i)b);

	return (uint32_t)_mm256_movemask_epi8(_mm256_permute4x64_epi64(both, 0xd8));
}

static inline head_words head_hold(head_words words)
{
	__asm__ volatile("" : "+x"(words));
	return words;
}

static inline head_words head_lanes(const uint8_t *at, size_t stride)
{
	return (head_words)_mm256_loadu2_m128i((const void *)(at + stride), (const void *)at);
}

static inline head_words head_zip(head_words first, head_words second, size_t n, bool up)
{
	const __m256i a = (__m256i)first, b = (__m256i)second;

	if (n == 1)
		return (head_words)(up ? _mm256_unpackhi_epi8(a, b) : _mm256_unpacklo_epi8(a, b));
	if (n == 2)
		return (head_words)(up ? _mm256_unpackhi_epi16(a, b) : _mm256_unpacklo_epi16(a, b));
	if (n == 4)
		return (head_words)(up ? _mm256_unpackhi_epi32(a, b) : _mm256_unpacklo_epi32(a, b));
	return (head_words)(up ? _mm256_unpackhi_epi64(a, b) : _mm256_unpacklo_epi64(a, b));
}

#endif
