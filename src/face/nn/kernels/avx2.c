/* x86-64 with AVX2 and FMA. */
#if defined(__x86_64__)
#include "avx2_lanes.h"
#include "kernel.h"

#define vec_multiply(a, b, c) vec_fma(a, b, c)
#include "tile.h"

static bool avx2_usable(void)
{
	return __builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma");
}

const struct nn_kernel nn_avx2 = {
	.name = "avx2",
	.usable = avx2_usable,
	TILE_KERNEL,
	.int16 = &nn_avx2_int16,
};
#endif
