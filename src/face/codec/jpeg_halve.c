#include "jpeg_halve.h"

#include <stdlib.h>

#ifdef __x86_64__
#include <immintrin.h>
#include <sys/param.h>

#define AVX2_INLINE static inline __attribute__((target("avx2"), always_inline))

/* The factors of JFIF in units of 2^-15. They round as libjpeg's do, for all samples. */
#define RED_CR   13173    /* 1.402, less 1 */
#define BLUE_CB  (-7471)  /* 1.772, less 2 */
#define GREEN_CB (-11277) /* -0.34414 */
#define GREEN_CR (-23401) /* -0.71414 */

/* Returns the first or the second eight bytes of each half, in 16 bits. */
AVX2_INLINE __m256i jpeg_halve_widen(const uint8_t *samples, bool second, short less)
{
	const __m256i bytes = _mm256_loadu_si256((const void *)samples),
		      zero = _mm256_setzero_si256();

	return _mm256_sub_epi16(second ? _mm256_unpackhi_epi8(bytes, zero)
				       : _mm256_unpacklo_epi8(bytes, zero),
				_mm256_set1_epi16(less));
}

AVX2_INLINE __m256i jpeg_halve_green(__m256i pairs)
{
	const __m256i factors =
		_mm256_unpacklo_epi16(_mm256_set1_epi16(GREEN_CB), _mm256_set1_epi16(GREEN_CR));

	return _mm256_srai_epi32(
		_mm256_add_epi32(_mm256_madd_epi16(pairs, factors), _mm256_set1_epi32(1 << 14)),
		15);
}

AVX2_INLINE void jpeg_halve_convert(const uint8_t *const planes[3], size_t x, bool second,
				    __m256i bgr[3])
{
	const __m256i y = jpeg_halve_widen(planes[0] + x, second, 0);
	const __m256i cb = jpeg_halve_widen(planes[1] + x, second, 128);
	const __m256i cr = jpeg_halve_widen(planes[2] + x, second, 128);

	bgr[0] = _mm256_add_epi16(_mm256_add_epi16(y, _mm256_add_epi16(cb, cb)),
				  _mm256_mulhrs_epi16(cb, _mm256_set1_epi16(BLUE_CB)));
	bgr[1] = _mm256_add_epi16(
		y, _mm256_packs_epi32(jpeg_halve_green(_mm256_unpacklo_epi16(cb, cr)),
				      jpeg_halve_green(_mm256_unpackhi_epi16(cb, cr))));
	bgr[2] = _mm256_add_epi16(_mm256_add_epi16(y, cr),
				  _mm256_mulhrs_epi16(cr, _mm256_set1_epi16(RED_CR)));
}

AVX2_INLINE __m256i jpeg_halve_pick(__m256i from, __m128i order)
{
	return _mm256_shuffle_epi8(from, _mm256_broadcastsi128_si256(order));
}

/* Interleaves the channels. Each half of the registers makes eight pixels, as 16 bytes and 8. */
AVX2_INLINE void jpeg_halve_store(const __m256i bgr[3], uint8_t *to)
{
	const __m256i bg = _mm256_packus_epi16(bgr[0], bgr[1]);
	const __m256i first = jpeg_halve_pick(bg, _mm_setr_epi8(0, 8, -1, 1, 9, -1, 2, 10, -1, 3,
								11, -1, 4, 12, -1, 5)) |
			      jpeg_halve_pick(bgr[2], _mm_setr_epi8(-1, -1, 0, -1, -1, 2, -1, -1, 4,
								    -1, -1, 6, -1, -1, 8, -1));
	const __m256i rest = jpeg_halve_pick(bg, _mm_setr_epi8(13, -1, 6, 14, -1, 7, 15, -1, -1, -1,
							       -1, -1, -1, -1, -1, -1)) |
			     jpeg_halve_pick(bgr[2], _mm_setr_epi8(-1, 10, -1, -1, 12, -1, -1, 14,
								   -1, -1, -1, -1, -1, -1, -1, -1));

	_mm256_storeu2_m128i((void *)(to + 24), (void *)to, first);
	_mm_storeu_si64(to + 16, _mm256_castsi256_si128(rest));
	_mm_storeu_si64(to + 40, _mm256_extracti128_si256(rest, 1));
}

AVX2_INLINE void jpeg_halve_run(const uint8_t *const planes[3], size_t x, __m256i_u *sums,
				uint8_t *to)
{
	__m256i first[3], second[3], means[3];

	jpeg_halve_convert(planes, 2 * x, false, first);
	jpeg_halve_convert(planes, 2 * x, true, second);
#pragma GCC unroll 3
	for (int c = 0; c < 3; c++) {
		const __m256i pairs = _mm256_maddubs_epi16(_mm256_packus_epi16(first[c], second[c]),
							   _mm256_set1_epi8(1));

		if (to)
			means[c] = _mm256_mulhrs_epi16(_mm256_add_epi16(pairs, sums[c]),
						       _mm256_set1_epi16(32768 / 4));
		else
			sums[c] = pairs;
	}
	if (to)
		jpeg_halve_store(means, to + 3 * x);
}

/* The last run overlaps the one before. */
__attribute__((target("avx2"))) void jpeg_halve_row(const uint8_t *const planes[3], size_t n,
						    uint16_t *sums, uint8_t *to)
{
	for (size_t x = 0; x < n; x += JPEG_HALVE_RUN) {
		if (to)
			__builtin_prefetch((const void *)((uintptr_t)to + 3 * (n + x)), 1, 2);
		jpeg_halve_run(planes, MIN(x, n - JPEG_HALVE_RUN), (void *)(sums + 3 * x), to);
	}
}

bool jpeg_halve_is_usable(size_t n)
{
	return n >= JPEG_HALVE_RUN && __builtin_cpu_supports("avx2");
}

#else

void jpeg_halve_row(const uint8_t *const planes[3], size_t n, uint16_t *sums, uint8_t *to)
{
	(void)planes, (void)n, (void)sums, (void)to;
	abort();
}

bool jpeg_halve_is_usable(size_t n)
{
	(void)n;
	return false;
}
#endif
