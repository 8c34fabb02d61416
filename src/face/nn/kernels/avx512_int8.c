/* x86-64 with AVX-512 and VNNI: 64 products of bytes in one instruction. */
#if defined(__x86_64__)
#include "avx512_lanes.h"
#include "kernel.h"

#define INT8_NARROW 0

#define vec_dot(inputs, weights, sums)                                                             \
	((lanes_ints)_mm512_dpbusd_epi32((__m512i)(sums), (__m512i)(inputs), (__m512i)(weights)))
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
#include "int8_tile.h"

const struct nn_kernel nn_avx512_int8 = {
	.name = "avx512+int8",
	.usable = avx512_has_vnni,
	INT8_KERNEL,
};
#endif
