/*
 * Finds codes that have turned to zeros. Deleted rows are zeros, too, but the code of a live row
 * has 64 zero bits in a given place with a chance of about 2^-64 at most.
 */
#include <string.h>
#include <sys/param.h>

#include "code_planes.h"

/* These bytes hold 64 signs of each row of a block. */
#define SIGN_SAMPLE ((size_t)8 * SIGN_BLOCK)

static bool lost_is_zero(const uint8_t *bytes, size_t len)
{
	uint64_t word = 0;

	for (size_t at = 0; !word && at < len; at += sizeof(word))
		memcpy(&word, bytes + at, sizeof(word));
	return !word;
}

/* Returns the live bits of 1 to 64 rows, which are in one word. */
static uint64_t lost_live_bits(const uint64_t *live, size_t first, size_t n)
{
	return (live[first / 64] >> first % 64) & (UINT64_MAX >> (64 - n));
}

static bool lost_in_signs(const uint8_t *block, size_t dim)
{
	const size_t cosines = dim / 8 * SIGN_BLOCK;

	for (size_t at = 0; at + SIGN_SAMPLE <= cosines; at += 2 * SIGN_SAMPLE) {
		if (lost_is_zero(block + at, SIGN_SAMPLE))
			return true;
	}
	return lost_is_zero(block + cosines, SIGN_BLOCK);
}

bool code_signs_are_lost(const void *part, const uint64_t *live, size_t first, size_t end,
			 size_t dim)
{
	const uint8_t *block = part;

	for (size_t row = first; row < end; row += SIGN_BLOCK, block += sign_block_bytes(dim)) {
		if (lost_live_bits(live, row, MIN(SIGN_BLOCK, end - row)) &&
		    lost_in_signs(block, dim))
			return true;
	}
	return false;
}

static bool lost_fit(const uint8_t *block, size_t row, size_t dim)
{
	struct nibble_fit fit;

	memcpy(&fit, block + NIBBLE_BLOCK * dim / 2 + row * sizeof(fit), sizeof(fit));
	return fit.along <= 0 || fit.beside <= 0;
}

/* A run that is longer than a span of rows covers either its first or its last live bytes. */
static bool lost_in_nibbles(const uint8_t *block, uint64_t live, uint64_t span, size_t dim)
{
	const size_t word = sizeof(uint64_t);

	while (live) {
		const size_t first = (size_t)__builtin_ctzll(live);
		const size_t last = 63 - (size_t)__builtin_clzll(live & span << first);

		if (lost_is_zero(block + first * dim / 2, word) ||
		    lost_is_zero(block + (last + 1) * dim / 2 - word, word) ||
		    lost_fit(block, first, dim) || lost_fit(block, last, dim))
			return true;
		live &= ~(span << first);
	}
	return false;
}

bool code_nibbles_are_lost(const void *part, const uint64_t *live, size_t first, size_t end,
			   size_t dim)
{
	const uint64_t span = (UINT64_C(1) << MIN(NIBBLE_BLOCK, CODE_LOST_BYTES / (dim / 2))) - 1;
	const uint8_t *block = part;

	for (size_t row = first; row < end; row += NIBBLE_BLOCK, block += nibble_block_bytes(dim)) {
		if (lost_in_nibbles(block, lost_live_bits(live, row, MIN(NIBBLE_BLOCK, end - row)),
				    span, dim))
			return true;
	}
	return false;
}
