/*
 * x86-64 with AVX-512BW: one register has all probes of a group, so the sums of a whole block stay
 * in registers.
 */
#if defined(__x86_64__)
#include <immintrin.h>

#include "screen_kernel.h"

static bool avx512_screen_multiply(const struct screen_block *block,
				   const struct screen_group *group, uint32_t masks[NIBBLE_BLOCK])
{
	__m512i sums[NIBBLE_BLOCK];
	uint32_t any = 0;

#pragma GCC unroll 16
	for (size_t r = 0; r < NIBBLE_BLOCK; r++)
		sums[r] = _mm512_load_si512(group->start);
	for (size_t j = 0; j < block->half; j++) {
		const __m512i pairs = _mm512_load_si512(group->pairs[j]);

#pragma GCC unroll 16
		for (size_t r = 0; r < NIBBLE_BLOCK; r++) {
			const __m512i steps = _mm512_set1_epi32((int32_t)block->steps[r][j]);

			sums[r] = _mm512_add_epi16(sums[r], _mm512_maddubs_epi16(steps, pairs));
#if defined(__AVX512BW__) /* The tests' emulation has no such registers. */
			/* gcc would multiply for all rows first, and run out of registers. */
			__asm__ volatile("" : "+v"(sums[r]));
#endif
		}
	}
#pragma GCC unroll 16
	for (size_t r = 0; r < NIBBLE_BLOCK; r++) {
		masks[r] = _mm512_cmpgt_epi16_mask(sums[r], _mm512_set1_epi16(block->cuts[r]));
		any |= masks[r];
	}
	return any;
}

const struct screen_kernel screen_avx512bw = {avx2_screen_unpack, avx512_screen_multiply};
#endif
