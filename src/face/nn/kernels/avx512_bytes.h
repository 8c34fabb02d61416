/* AVX-512: the operations with which both kernels in int8 quantise their input. */
#ifndef FACE_NN_AVX512_BYTES_H
#define FACE_NN_AVX512_BYTES_H

#include "avx512_lanes.h"

#define vec_min(a, b)   _mm512_min_ps(a, b)
#define vec_max(a, b)   _mm512_max_ps(a, b)
#define vec_least(x)    _mm512_reduce_min_ps(x)
#define vec_greatest(x) _mm512_reduce_max_ps(x)

/* Rounding cannot make a value negative: the least one is 0 but for an error of some 1e-5. */
static inline void vec_store_bytes(void *to, const __m512 x[4])
{
	for (unsigned i = 0; i < 4; i++)
		_mm_storeu_si128((__m128i *)to + i,
				 _mm512_cvtusepi32_epi8(_mm512_cvtps_epi32(x[i])));
}

#endif
