#include "depth.h"

#define DEPTH_LEAST 8u
/* One sample in so many may be higher: sensors have hot pixels, and mark invalid ones. */
#define DEPTH_OUTLIERS 2000u

unsigned depth_bits(const struct depth *depth)
{
	uint64_t all = 0, above = 0;
	unsigned bits;

	for (bits = 0; bits <= DEPTH_FULL; bits++)
		all += depth->needing[bits];
	for (bits = DEPTH_FULL; bits > DEPTH_LEAST; bits -= 2) {
		above += depth->needing[bits] + depth->needing[bits - 1];
		if (above > all / DEPTH_OUTLIERS)
			break;
	}
	return bits;
}

unsigned depth_alpha_bits(const struct depth *depth)
{
	const unsigned bits = depth_bits(depth);

	return depth->most_alpha >> bits ? DEPTH_FULL : bits;
}
