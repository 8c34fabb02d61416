/*
 * Samples of 16 bits, of which infrared and industrial cameras use only the lowest 10 to 14. No
 * field says so. A decoder therefore counts the samples, and scales them by the bits in use.
 */
#ifndef FACE_CODEC_DEPTH_H
#define FACE_CODEC_DEPTH_H

#include <stdint.h>

#define DEPTH_FULL 16u

struct depth {
	uint64_t needing[DEPTH_FULL + 1]; /* colour samples, by the bits that they need */
	uint16_t most_alpha;
};

static inline void depth_count(struct depth *depth, uint16_t sample)
{
	depth->needing[32 - __builtin_clz(sample | 1u)]++;
}

static inline void depth_count_alpha(struct depth *depth, uint16_t alpha)
{
	if (alpha > depth->most_alpha)
		depth->most_alpha = alpha;
}

/* 8, 10, 12, 14 or 16. */
unsigned depth_bits(const struct depth *depth);
/* Alpha has the bits of the colours, or all. */
unsigned depth_alpha_bits(const struct depth *depth);

/* A sample of so many bits as one of 16. */
static inline uint16_t depth_widen(uint16_t sample, unsigned bits)
{
	return sample >> bits ? UINT16_MAX
			      : (uint16_t)(sample << (DEPTH_FULL - bits) |
					   sample >> (2 * bits - DEPTH_FULL));
}

#endif
