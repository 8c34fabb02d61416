/*
 * x86-64 with AVX-512 but without VNNI: 256 products of bytes in nine instructions, where floats
 * need sixteen. The format and the results are those of avx2_int8.c.
 */
#if defined(__x86_64__)
#include "avx512_bytes.h"
#include "kernel.h"

#define INT8_NARROW 1
/* 32 registers: 12 sums of 32 bits, 12 of 16 bits, the weights, an input and a product. */
#undef TILES
#define TILES(X) X(2, 6) X(1, 8)

/* Returns its argument. Without it, gcc multiplies for all sums first, and spills registers. */
static inline __v16si avx512bw_in_order(__v16si sums)
{
#if defined(__AVX512BW__)
	__asm__ volatile("" : "+v"(sums));
#endif
	return sums;
}

#define vec_products(inputs, weights)  _mm512_maddubs_epi16((__m512i)(inputs), (__m512i)(weights))
#define vec_dot_first(inputs, weights) avx512bw_in_order((__v16si)vec_products(inputs, weights))
#define vec_dot(inputs, weights, sums)                                                             \
	avx512bw_in_order((__v16si)_mm512_add_epi16((__m512i)(sums), vec_products(inputs, weights)))
#define vec_widen(narrow, multipliers, sums)                                                       \
	avx512bw_in_order((sums) +                                                                 \
			  (__v16si)_mm512_madd_epi16((__m512i)(narrow), (__m512i)(multipliers)))
#include "int8_tile.h"

static bool avx512bw_usable(void)
{
	return __builtin_cpu_supports("avx512bw");
}

const struct nn_kernel nn_avx512bw_int8 = {
	.name = "avx512bw+int8",
	.usable = avx512bw_usable,
	INT8_KERNEL,
};
#endif
