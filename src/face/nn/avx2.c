/* x86-64 with AVX2 and FMA: two registers hold a group of channels. */
#if defined(__x86_64__)
#include <immintrin.h>

#include "kernel.h"

#define VEC   __m256
#define WIDTH 8

#define vec_load(p)           _mm256_loadu_ps(p)
#define vec_store(p, x)       _mm256_storeu_ps(p, x)
#define vec_add(a, b)         _mm256_add_ps(a, b)
#define vec_fma(a, b, c)      _mm256_fmadd_ps(a, b, c)
#define vec_multiply(a, b, c) vec_fma(a, b, c)
#define vec_spread(p)         _mm256_broadcast_ss(p)
/* The sign of each lane chooses. */
#define vec_prelu(x, slope) _mm256_blendv_ps(x, _mm256_mul_ps(x, slope), x)

/* 16 registers: 12 sums, the weights and an input. */
#define TILES(X) X(1, 6)
#include "tile.h"

static bool avx2_usable(void)
{
	return __builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma");
}

const struct nn_kernel nn_avx2 = {
	.name = "avx2",
	.usable = avx2_usable,
	TILE_KERNEL,
};
#endif
