/* x86-64 with AVX-512 and VNNI: 64 products of bytes in one instruction. */
#if defined(__x86_64__)
#include "avx512_bytes.h"
#include "kernel.h"

#define INT8_NARROW 0

#define vec_dot(inputs, weights, sums)                                                             \
	((lanes_ints)_mm512_dpbusd_epi32((__m512i)(sums), (__m512i)(inputs), (__m512i)(weights)))
#include "int8_tile.h"

const struct nn_kernel nn_avx512_int8 = {
	.name = "avx512+int8",
	.usable = avx512_has_vnni,
	INT8_KERNEL,
};
#endif
