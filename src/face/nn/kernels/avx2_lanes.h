/* AVX2: two registers hold a group of channels. */
#ifndef FACE_NN_AVX2_LANES_H
#define FACE_NN_AVX2_LANES_H

#include <immintrin.h>
#include <stdbool.h>

#define VEC   __m256
#define WIDTH 8

#define vec_load(p)      _mm256_loadu_ps(p)
#define vec_store(p, x)  _mm256_storeu_ps(p, x)
#define vec_add(a, b)    _mm256_add_ps(a, b)
#define vec_fma(a, b, c) _mm256_fmadd_ps(a, b, c)
#define vec_spread(p)    _mm256_broadcast_ss(p)
#define vec_relu(x)      _mm256_max_ps(_mm256_setzero_ps(), x)
/* The sign of each lane chooses. */
#define vec_prelu(x, slope) _mm256_blendv_ps(x, _mm256_mul_ps(x, slope), x)

/* 16 registers: 12 sums, the weights and an input. */
#define TILES(X) X(2, 6) X(1, 8)

static inline bool avx2_runs(void)
{
	return __builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma");
}

#endif
