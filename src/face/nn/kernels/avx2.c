/* x86-64 with AVX2 and FMA. */
#if defined(__x86_64__)
#include "avx2_lanes.h"
#include "kernel.h"

/* Given the intrinsic, gcc moves sums between registers, and runs out of them. */
static inline __m256 vec_multiply(__m256 a, __m256 b, __m256 c)
{
	__asm__("vfmadd231ps %2, %1, %0" : "+x"(c) : "x"(a), "x"(b));
	return c;
}

#define vec_nonzero(x) _mm256_movemask_ps(_mm256_cmp_ps(x, _mm256_setzero_ps(), _CMP_NEQ_UQ))
#include "tile.h"

const struct nn_kernel nn_avx2 = {
	.name = "avx2",
	.usable = avx2_runs,
	TILE_KERNEL,
	.int16 = &nn_avx2_int16,
	.int8 = &nn_avx2_int8,
};
#endif
