#include "narrow.h"

#include <math.h>
#include <string.h>

#define NARROW_ONE  0x1p20f
#define NARROW_MASK ((UINT32_C(1) << NARROW_BITS) - 1)
/* The bytes of two values. */
#define PAIR_LEN (2 * NARROW_BITS / 8)

void narrow_round(float *templates, size_t n, size_t dim)
{
	/* Adding zero turns a negative zero, which has no packed form, into a positive one. */
	for (size_t i = 0; dim <= NARROW_MAX_DIM && i < n * dim; i++)
		templates[i] = rintf(templates[i] * NARROW_ONE) / NARROW_ONE + 0.0f;
}

static uint32_t narrow_bits(float value)
{
	return (uint32_t)(int32_t)(value * NARROW_ONE) & NARROW_MASK;
}

/* Bits above the lowest 20 are ignored. */
static float narrow_value(uint32_t bits)
{
	return (float)((int32_t)(bits << (32 - NARROW_BITS)) >> (32 - NARROW_BITS)) / NARROW_ONE;
}

bool narrow_fits(const float *values, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const float back = fabsf(values[i]) < 1 ? narrow_value(narrow_bits(values[i])) : 0;

		if (back != values[i] || signbit(back) != signbit(values[i]))
			return false;
	}
	return true;
}

void narrow_pack(const float *values, size_t n, uint8_t *out)
{
	for (size_t i = 0; i < n; i += 2, out += PAIR_LEN) {
		const uint64_t pair = narrow_bits(values[i]) | (uint64_t)narrow_bits(values[i + 1])
								       << NARROW_BITS;

		memcpy(out, &pair, PAIR_LEN);
	}
}

void narrow_unpack(const uint8_t *packed, size_t n, float *out)
{
	for (size_t i = 0; i < n; i += 2, packed += PAIR_LEN) {
		uint32_t low, high;

		memcpy(&low, packed, sizeof(low));
		memcpy(&high, packed + PAIR_LEN - sizeof(high), sizeof(high));
		out[i] = narrow_value(low);
		out[i + 1] = narrow_value(high >> (32 - NARROW_BITS));
	}
}
