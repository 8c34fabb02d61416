/* Seeded numbers and aligned memory for the tests of the kernels. */
#ifndef TESTS_SCORE_INPUTS_H
#define TESTS_SCORE_INPUTS_H

#include <stdlib.h>
#include <string.h>

#include "errors.h"
#include "match/score/code.h"

static uint64_t seed;

static inline uint64_t draw(void)
{
	seed = seed * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
	return seed >> 33;
}

static inline void *allocate(size_t bytes)
{
	void *memory = aligned_alloc(CODE_ALIGN, (bytes + 63) / 64 * 64);

	assert_non_null(memory);
	memset(memory, 0, bytes);
	return memory;
}

#endif
