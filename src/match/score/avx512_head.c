/* x86-64 with AVX-512BW: batches of probes against heads, 32 rows in a register. */
#if defined(__x86_64__)
#include <immintrin.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#define HEAD_WORDS ((size_t)32)
typedef uint16_t head_words __attribute__((vector_size(2 * HEAD_WORDS)));

static inline head_words head_products(head_words steps, const int8_t pair[4])
{
	int32_t twice;

	memcpy(&twice, pair, sizeof(twice));
	return (head_words)_mm512_maddubs_epi16((__m512i)steps, _mm512_set1_epi32(twice));
}

static inline head_words head_scale(head_words words, uint16_t scale)
{
	return (head_words)_mm512_mulhi_epu16((__m512i)words, _mm512_set1_epi16((short)scale));
}

static inline uint64_t head_negative(head_words a, head_words b)
{
	return _mm512_movepi16_mask((__m512i)a) | (uint64_t)_mm512_movepi16_mask((__m512i)b) << 32;
}

static inline head_words head_hold(head_words words)
{
	__asm__ volatile("" : "+v"(words));
	return words;
}

static inline head_words head_lanes(const uint8_t *at, size_t stride)
{
	const __m256i lower = _mm256_loadu2_m128i((const void *)(at + stride), (const void *)at);
	const __m256i upper = _mm256_loadu2_m128i((const void *)(at + 3 * stride),
						  (const void *)(at + 2 * stride));

	return (head_words)_mm512_inserti64x4(_mm512_castsi256_si512(lower), upper, 1);
}

static inline head_words head_zip(head_words first, head_words second, size_t n, bool up)
{
	const __m512i a = (__m512i)first, b = (__m512i)second;

	if (n == 1)
		return (head_words)(up ? _mm512_unpackhi_epi8(a, b) : _mm512_unpacklo_epi8(a, b));
	if (n == 2)
		return (head_words)(up ? _mm512_unpackhi_epi16(a, b) : _mm512_unpacklo_epi16(a, b));
	if (n == 4)
		return (head_words)(up ? _mm512_unpackhi_epi32(a, b) : _mm512_unpacklo_epi32(a, b));
	return (head_words)(up ? _mm512_unpackhi_epi64(a, b) : _mm512_unpacklo_epi64(a, b));
}

#include "split_batch.h"

size_t avx512_split_batch(const uint8_t *plane, size_t blocks, const struct head_query *queries,
			  size_t m, uint64_t *masks)
{
	return split_batch(plane, blocks, queries, m, masks);
}

size_t avx512_head_batch(const uint8_t *plane, size_t blocks, size_t stride,
			 const struct head_query *queries, size_t m, uint64_t *masks)
{
	return head_batch(plane, blocks, stride, queries, m, masks);
}
#endif
