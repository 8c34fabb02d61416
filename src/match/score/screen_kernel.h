/*
 * The product of a block of rows with a group of probes. Sums have 16 bits and may wrap around on
 * the way; the probes' scale makes the result fit. All kernels return the same masks.
 */
#ifndef MATCH_SCORE_SCREEN_KERNEL_H
#define MATCH_SCORE_SCREEN_KERNEL_H

#include <stdbool.h>

#include "code_planes.h"
#include "screen.h"

#define SCREEN_GROUP 32

struct screen_group {
	_Alignas(CODE_ALIGN) int16_t start[SCREEN_GROUP]; /* each probe's initial sum */
	/* Elements j and j + dim / 2 of each probe, as a byte of a row's code has them. */
	int8_t pairs[][SCREEN_GROUP][2];
};

struct screen_block {
	size_t half; /* dim / 2 */
	/* The two steps of each byte of a code, twice, so that one load broadcasts them. */
	uint32_t steps[NIBBLE_BLOCK][SCREEN_MAX_DIM / 2];
	int16_t cuts[NIBBLE_BLOCK]; /* a pair passes if its sum is above its row's cut */
};

struct screen_kernel {
	/* Fills the steps from a block of the nibble plane. */
	void (*unpack)(const uint8_t *codes, struct screen_block *block);
	/* Gives each row a bit for each probe that passes. Returns false if none does. */
	bool (*multiply)(const struct screen_block *block, const struct screen_group *group,
			 uint32_t masks[NIBBLE_BLOCK]);
};

extern const struct screen_kernel screen_portable;
#if defined(__x86_64__)
extern const struct screen_kernel screen_avx2, screen_avx512bw;
/* Both use it, since a block is unpacked once for all groups. */
void avx2_screen_unpack(const uint8_t *codes, struct screen_block *block);
#endif

#endif
