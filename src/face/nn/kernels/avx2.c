/* x86-64 with AVX2 and FMA. */
#if defined(__x86_64__)
#include "avx2_lanes.h"
#include "kernel.h"

#define vec_multiply(a, b, c) vec_fma(a, b, c)
#include "tile.h"

const struct nn_kernel nn_avx2 = {
	.name = "avx2",
	.usable = avx2_runs,
	TILE_KERNEL,
	.int16 = &nn_avx2_int16,
	.int8 = &nn_avx2_int8,
};
#endif
