/* x86-64 with AVX2: tiles of four rows and 32 probes, whose sums stay in registers. */
#if defined(__x86_64__)
#include <immintrin.h>

#include "screen_kernel.h"

#define TILE_ROWS 4

void avx2_screen_unpack(const uint8_t *codes, struct screen_block *block)
{
	const __m256i low = _mm256_set1_epi8(15);

	for (size_t row = 0; row < NIBBLE_BLOCK; row++) {
		for (size_t j = 0; j < block->half; j += 8, codes += 8) {
			__m256i v = _mm256_cvtepu8_epi32(_mm_loadl_epi64((const void *)codes));

			v = _mm256_and_si256(_mm256_or_si256(v, _mm256_slli_epi32(v, 4)), low);
			_mm256_storeu_si256((void *)&block->steps[row][j],
					    _mm256_or_si256(v, _mm256_slli_epi32(v, 16)));
		}
	}
}

static inline uint32_t avx2_screen_passing(const __m256i sums[2], int16_t cut)
{
	const __m256i cuts = _mm256_set1_epi16(cut);
	const __m256i both = _mm256_packs_epi16(_mm256_cmpgt_epi16(sums[0], cuts),
						_mm256_cmpgt_epi16(sums[1], cuts));

	return (uint32_t)_mm256_movemask_epi8(_mm256_permute4x64_epi64(both, 0xd8));
}

static inline void avx2_screen_tile(const struct screen_block *block, size_t first,
				    const struct screen_group *group, uint32_t *masks)
{
	__m256i sums[TILE_ROWS][2];

#pragma GCC unroll 4
	for (size_t r = 0; r < TILE_ROWS; r++) {
		sums[r][0] = _mm256_load_si256((const void *)group->start);
		sums[r][1] = _mm256_load_si256((const void *)(group->start + 16));
	}
#pragma GCC unroll 2
	for (size_t j = 0; j < block->half; j++) {
		const __m256i left = _mm256_load_si256((const void *)group->pairs[j][0]);
		const __m256i right = _mm256_load_si256((const void *)group->pairs[j][16]);

#pragma GCC unroll 4
		for (size_t r = 0; r < TILE_ROWS; r++) {
			const __m256i steps =
				_mm256_set1_epi32((int32_t)block->steps[first + r][j]);

			sums[r][0] =
				_mm256_add_epi16(sums[r][0], _mm256_maddubs_epi16(steps, left));
			sums[r][1] =
				_mm256_add_epi16(sums[r][1], _mm256_maddubs_epi16(steps, right));
			/* gcc would multiply for all rows first, and run out of registers. */
			__asm__ volatile("" : "+x"(sums[r][0]), "+x"(sums[r][1]));
		}
	}
#pragma GCC unroll 4
	for (size_t r = 0; r < TILE_ROWS; r++)
		masks[first + r] = avx2_screen_passing(sums[r], block->cuts[first + r]);
}

static bool avx2_screen_multiply(const struct screen_block *block, const struct screen_group *group,
				 uint32_t masks[NIBBLE_BLOCK])
{
	uint32_t any = 0;

	for (size_t first = 0; first < NIBBLE_BLOCK; first += TILE_ROWS)
		avx2_screen_tile(block, first, group, masks);
	for (size_t row = 0; row < NIBBLE_BLOCK; row++)
		any |= masks[row];
	return any;
}

const struct screen_kernel screen_avx2 = {avx2_screen_unpack, avx2_screen_multiply};
#endif
