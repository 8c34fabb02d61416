/* x86-64 with AVX-512BW: batches of probes against heads, 32 rows in a register. */
#if defined(__x86_64__)
#include <immintrin.h>
#include <stdint.h>
#include <string.h>

typedef uint16_t head_words __attribute__((vector_size(64)));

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

#include "head_batch.h"

size_t avx512_head_batch(const uint8_t *plane, size_t blocks, size_t stride,
			 const struct head_query *queries, size_t m, uint64_t *masks)
{
	return head_batch(plane, blocks, stride, queries, m, masks);
}
#endif
