/* ARMv8.2-A with dot products: 16 products of bytes in one instruction, where floats have 4. */
#if defined(__aarch64__)
#include <sys/auxv.h>

#include "kernel.h"
#include "neon_lanes.h"

#define INT8_NARROW 0
/* Both factors of SDOT are signed. */
#define INT8_LOWEST INT8_MIN
/* 32 registers: 16 sums, a block of each pixel, and the weights of up to three steps. */
#define TILES(X) X(4, 4)

/* The instruction needs the number of the word as a constant. */
static inline int32x4_t neon_dot_word(int8x16_t block, unsigned word, int8x16_t weights,
				      int32x4_t sums)
{
	switch (word) {
	case 0:
		return vdotq_laneq_s32(sums, weights, block, 0);
	case 1:
		return vdotq_laneq_s32(sums, weights, block, 1);
	case 2:
		return vdotq_laneq_s32(sums, weights, block, 2);
	default:
		return vdotq_laneq_s32(sums, weights, block, 3);
	}
}

#define vec_dot_word(block, word, weights, sums)                                                   \
	neon_dot_word((int8x16_t)(block), word, (int8x16_t)(weights), sums)
#define vec_min(a, b)   vminq_f32(a, b)
#define vec_max(a, b)   vmaxq_f32(a, b)
#define vec_least(x)    vminvq_f32(x)
#define vec_greatest(x) vmaxvq_f32(x)

static inline void vec_store_bytes(void *to, const float32x4_t x[4])
{
	const int16x8_t low =
		vqmovn_high_s32(vqmovn_s32(vcvtnq_s32_f32(x[0])), vcvtnq_s32_f32(x[1]));
	const int16x8_t high =
		vqmovn_high_s32(vqmovn_s32(vcvtnq_s32_f32(x[2])), vcvtnq_s32_f32(x[3]));

	vst1q_s8(to, vqmovn_high_s16(vqmovn_s16(low), high));
}
#include "int8_tile.h"

static bool neon_int8_usable(void)
{
	return getauxval(AT_HWCAP) & HWCAP_ASIMDDP;
}

const struct nn_kernel nn_neon_int8 = {
	.name = "neon+int8",
	.usable = neon_int8_usable,
	INT8_KERNEL,
};
#endif
