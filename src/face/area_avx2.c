#include "area_avx2.h"

#ifdef __x86_64__
#include <immintrin.h>
#include <sys/param.h>

/* Without FMA, which would round differently. */
#define AVX2 __attribute__((target("avx2")))
/* Samples that are summed at once, in four vectors. */
#define RUN 32

static inline AVX2 __m256 area_avx2_load(const uint8_t *samples)
{
	return _mm256_cvtepi32_ps(_mm256_cvtepu8_epi32(_mm_loadu_si64(samples)));
}

/* The rows of the next span are fetched meanwhile: the processor does not foresee so many. */
static inline AVX2 void area_avx2_sum_run(const uint8_t *first, const uint8_t *last, size_t pitch,
					  struct area_span rows, float *sum)
{
	const uintptr_t next = (uintptr_t)last + pitch;
	__m256 sums[4];

	__builtin_prefetch((const void *)next, 0, 2);
	__builtin_prefetch((const void *)(next + (size_t)(last - first)), 0, 2);
#pragma GCC unroll 4
	for (size_t i = 0; i < 4; i++)
		sums[i] = rows.of_first * area_avx2_load(first + 8 * i);
	for (size_t y = 1; y < rows.last - rows.first; y++) {
		__builtin_prefetch((const void *)(next + y * pitch), 0, 2);
#pragma GCC unroll 4
		for (size_t i = 0; i < 4; i++)
			sums[i] += area_avx2_load(first + y * pitch + 8 * i);
	}
#pragma GCC unroll 4
	for (size_t i = 0; i < 4; i++)
		_mm256_storeu_ps(sum + 8 * i,
				 sums[i] + rows.of_last * area_avx2_load(last + 8 * i));
}

/* The last run overlaps the one before. */
static AVX2 size_t area_avx2_sum_runs(const uint8_t *pixels, size_t pitch, struct area_span rows,
				      size_t n, float *sum)
{
	for (size_t i = 0; i < n; i += RUN) {
		const size_t at = MIN(i, n - RUN);

		area_avx2_sum_run(pixels + rows.first * pitch + at, pixels + rows.last * pitch + at,
				  pitch, rows, sum + at);
	}
	return n;
}

/* Adds eight pixels in pairs. The twelve sums are in the middle of the vector. */
static inline AVX2 __m256i area_avx2_add_pairs(const uint8_t *pixels)
{
	const __m256i order =
		_mm256_setr_epi8(-1, -1, -1, -1, 0, 3, 1, 4, 2, 5, 6, 9, 7, 10, 8, 11, 4, 7, 5, 8,
				 6, 9, 10, 13, 11, 14, 12, 15, -1, -1, -1, -1);
	const __m256i both = _mm256_loadu2_m128i((const void *)(pixels + 8), (const void *)pixels);

	return _mm256_maddubs_epi16(_mm256_shuffle_epi8(both, order), _mm256_set1_epi8(1));
}

/* Each step makes four pixels, and writes into the two after them. */
static AVX2 size_t area_avx2_halve_row(const uint8_t *upper, const uint8_t *lower, size_t n,
				       uint8_t *to)
{
	size_t x;

	for (x = 0; x + 6 <= n; x += 4) {
		const __m256i sums = _mm256_add_epi16(area_avx2_add_pairs(upper + 6 * x),
						      area_avx2_add_pairs(lower + 6 * x));
		const __m256i means = _mm256_mulhrs_epi16(sums, _mm256_set1_epi16(32768 / 4));
		const __m128i bytes = _mm_packus_epi16(_mm256_castsi256_si128(means),
						       _mm256_extracti128_si256(means, 1));

		_mm_storeu_si128((void *)(to + 3 * x), _mm_srli_si128(bytes, 2));
	}
	return x;
}

size_t area_avx2_sum_rows(const uint8_t *pixels, size_t pitch, struct area_span rows, size_t n,
			  float *sum)
{
	return n >= RUN && __builtin_cpu_supports("avx2")
		       ? area_avx2_sum_runs(pixels, pitch, rows, n, sum)
		       : 0;
}

size_t area_avx2_halve(const uint8_t *upper, const uint8_t *lower, size_t n, uint8_t *to)
{
	return __builtin_cpu_supports("avx2") ? area_avx2_halve_row(upper, lower, n, to) : 0;
}

#else

size_t area_avx2_sum_rows(const uint8_t *pixels, size_t pitch, struct area_span rows, size_t n,
			  float *sum)
{
	(void)pixels, (void)pitch, (void)rows, (void)n, (void)sum;
	return 0;
}

size_t area_avx2_halve(const uint8_t *upper, const uint8_t *lower, size_t n, uint8_t *to)
{
	(void)upper, (void)lower, (void)n, (void)to;
	return 0;
}
#endif
