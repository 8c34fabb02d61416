/* x86-64 with AVX2: 16 products of integers in two instructions, where floats have 8 in one. */
#if defined(__x86_64__)
#include "avx2_lanes.h"
#include "kernel.h"

/* Given intrinsics, gcc multiplies for all sums first, and runs out of registers. */
static inline __v8si vec_multiply(__m256 a, __m256 b, __v8si c)
{
	__m256 products;

	__asm__("vpmaddwd %3, %2, %1\n\tvpaddd %1, %0, %0"
		: "+x"(c), "=x"(products)
		: "x"(a), "x"(b));
	return c;
}

static inline void vec_store_integers(void *to, __m256 first, __m256 second)
{
	__m256i both = _mm256_packs_epi32(_mm256_cvtps_epi32(first), _mm256_cvtps_epi32(second));

	_mm256_storeu_si256(to, _mm256_permute4x64_epi64(both, 0xd8));
}

static inline float vec_sum(__m256 x)
{
	__m128 four = _mm256_castps256_ps128(x) + _mm256_extractf128_ps(x, 1);
	__m128 two = four + _mm_movehl_ps(four, four);

	return two[0] + two[1];
}
#include "int16_tile.h"

/* Processors before Zen 3 and Skylake multiply integers in one unit, and floats in two. */
static bool avx2_int16_usable(void)
{
	return avx2_runs() && !__builtin_cpu_is("amdfam15h") && !__builtin_cpu_is("amdfam17h") &&
	       !__builtin_cpu_is("haswell") && !__builtin_cpu_is("broadwell");
}

const struct nn_kernel nn_avx2_int16 = {
	.name = "avx2+int16",
	.usable = avx2_int16_usable,
	INT16_KERNEL,
};
#endif
