/* x86-64 with AVX2: 128 products of bytes in nine instructions, where floats need sixteen. */
#if defined(__x86_64__)
#include "avx2_lanes.h"
#include "kernel.h"

#define INT8_NARROW 1
/* 16 registers: 6 sums of 32 bits, 6 of 16 bits, the weights, an input and a product. */
#undef TILES
#define TILES(X) X(2, 3) X(1, 6)

/* These three are in assembly, because gcc reorders intrinsics and then runs out of registers. */
static inline __v8si vec_dot_first(__m256 inputs, __m256 weights)
{
	__v8si products;

	__asm__ volatile("vpmaddubsw %2, %1, %0" : "=x"(products) : "x"(inputs), "x"(weights));
	return products;
}

static inline __v8si vec_dot(__m256 inputs, __m256 weights, __v8si sums)
{
	__v8si products;

	__asm__ volatile("vpmaddubsw %3, %2, %1\n\tvpaddw %1, %0, %0"
			 : "+x"(sums), "=x"(products)
			 : "x"(inputs), "x"(weights));
	return sums;
}

static inline __v8si vec_widen(__v8si narrow, __m256 multipliers, __v8si sums)
{
	__asm__ volatile("vpmaddwd %2, %1, %1\n\tvpaddd %1, %0, %0"
			 : "+x"(sums), "+x"(narrow)
			 : "x"(multipliers));
	return sums;
}

#define vec_min(a, b) _mm256_min_ps(a, b)
#define vec_max(a, b) _mm256_max_ps(a, b)

static inline float vec_greatest(__m256 x)
{
	__m128 four = _mm_max_ps(_mm256_castps256_ps128(x), _mm256_extractf128_ps(x, 1));
	__m128 two = _mm_max_ps(four, _mm_movehl_ps(four, four));

	return _mm_max_ss(two, _mm_movehdup_ps(two))[0];
}

#define vec_least(x) (-vec_greatest(-(x)))

static inline void vec_store_bytes(void *to, const __m256 x[4])
{
	const __m256i low = _mm256_packs_epi32(_mm256_cvtps_epi32(x[0]), _mm256_cvtps_epi32(x[1]));
	const __m256i high = _mm256_packs_epi32(_mm256_cvtps_epi32(x[2]), _mm256_cvtps_epi32(x[3]));

	_mm256_storeu_si256(to,
			    _mm256_permutevar8x32_epi32(_mm256_packus_epi16(low, high),
							_mm256_setr_epi32(0, 4, 1, 5, 2, 6, 3, 7)));
}
#include "int8_tile.h"

const struct nn_kernel nn_avx2_int8 = {
	.name = "avx2+int8",
	.usable = avx2_runs,
	INT8_KERNEL,
};
#endif
