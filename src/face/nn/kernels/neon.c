/* ARMv8-A. An instruction multiplies as many floats as 16-bit integers, so there is no int16. */
#if defined(__aarch64__)
#include "kernel.h"
#include "neon_lanes.h"

#define vec_multiply(a, b, c) vec_fma(a, b, c)

/* 32 registers: 24 sums, the weights and an input. */
#define TILES(X) X(4, 6)
#include "tile.h"

/* Every ARMv8-A has it. */
static bool neon_usable(void)
{
	return true;
}

const struct nn_kernel nn_neon = {
	.name = "neon",
	.usable = neon_usable,
	TILE_KERNEL,
	.int8 = &nn_neon_int8,
};
#endif
