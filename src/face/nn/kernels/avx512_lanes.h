/* AVX-512: a register holds a group of channels. */
#ifndef FACE_NN_AVX512_LANES_H
#define FACE_NN_AVX512_LANES_H

#include <immintrin.h>
#include <stdbool.h>

#define VEC   __m512
#define WIDTH 16

#define vec_load(p)      _mm512_loadu_ps(p)
#define vec_store(p, x)  _mm512_storeu_ps(p, x)
#define vec_add(a, b)    _mm512_add_ps(a, b)
#define vec_fma(a, b, c) _mm512_fmadd_ps(a, b, c)
#define vec_spread(p)    _mm512_set1_ps(*(p))
#define vec_relu(x)      _mm512_max_ps(_mm512_setzero_ps(), x)

static inline __m512 vec_prelu(__m512 x, __m512 slope)
{
	return _mm512_mask_mul_ps(x, _mm512_cmp_ps_mask(x, _mm512_setzero_ps(), _CMP_LT_OQ), x,
				  slope);
}

/* 32 registers: 24 sums, the weights and an input. */
#define TILES(X) X(4, 6) X(3, 8) X(2, 10) X(1, 10)

static inline bool avx512_has_vnni(void)
{
	return __builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512vnni");
}

#endif
