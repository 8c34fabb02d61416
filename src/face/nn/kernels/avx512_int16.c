/* x86-64 with AVX-512 and VNNI: 32 products of integers in one instruction. */
#if defined(__x86_64__)
#include "avx512_lanes.h"
#include "kernel.h"

#define vec_multiply(a, b, c)                                                                      \
	((lanes_ints)_mm512_dpwssd_epi32((__m512i)(c), (__m512i)(a), (__m512i)(b)))
#define vec_sum(x) _mm512_reduce_add_ps(x)

static inline void vec_store_integers(void *to, __m512 first, __m512 second)
{
	_mm256_storeu_si256(to, _mm512_cvtsepi32_epi16(_mm512_cvtps_epi32(first)));
	_mm256_storeu_si256((__m256i *)to + 1, _mm512_cvtsepi32_epi16(_mm512_cvtps_epi32(second)));
}
#include "int16_tile.h"

const struct nn_kernel nn_avx512_int16 = {
	.name = "avx512+int16",
	.usable = avx512_has_vnni,
	INT16_KERNEL,
};
#endif
