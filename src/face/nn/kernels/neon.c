/* ARMv8-A. An instruction multiplies as many floats as 16-bit integers, so there is no int16. */
#if defined(__aarch64__)
#include "kernel.h"
#include "neon_lanes.h"

/* Multiplies by one lane. Given an intrinsic, gcc spends an instruction on the broadcast. */
static inline float32x4_t vec_multiply(float32x4_t spread, float32x4_t b, float32x4_t c)
{
	__asm__("fmla %0.4s, %2.4s, %1.s[0]" : "+w"(c) : "w"(spread[0]), "w"(b));
	return c;
}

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
