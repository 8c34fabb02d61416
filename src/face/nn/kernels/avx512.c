/* x86-64 with AVX-512. */
#if defined(__x86_64__)
#include "avx512_lanes.h"
#include "kernel.h"

#define vec_multiply(a, b, c) vec_fma(a, b, c)
#include "tile.h"

static bool avx512_usable(void)
{
	return __builtin_cpu_supports("avx512f");
}

/* Without VNNI, 16-bit integers need as many instructions as floats, in the same two units. */
const struct nn_kernel nn_avx512 = {
	.name = "avx512",
	.usable = avx512_usable,
	TILE_KERNEL,
	.int8 = &nn_avx512bw_int8,
};

const struct nn_kernel nn_avx512_vnni = {
	.name = "avx512",
	.usable = avx512_has_vnni,
	TILE_KERNEL,
	.int16 = &nn_avx512_int16,
	.bf16 = &nn_avx512_bf16,
	.int8 = &nn_avx512_int8,
};
#endif
