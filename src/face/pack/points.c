/* The rules for a recogniser's own points of alignment. A wrong crop fails silently otherwise. */
#include <math.h>

#include "pack.h"

const char *pack_find_fault_of_points(const struct pack_points *points, unsigned width,
				      unsigned height)
{
	const float *x = points->x, *y = points->y;

	for (size_t i = 0; i < PACK_POINTS; i++) {
		if (!(x[i] >= 0 && x[i] <= (float)width && y[i] >= 0 && y[i] <= (float)height))
			return "each point must be inside the recogniser's input";
	}
	if (x[0] >= x[1] || x[3] >= x[4] || fmaxf(y[0], y[1]) >= y[2] || y[2] >= fminf(y[3], y[4]))
		return "the order must be both eyes, the tip of the nose, and both corners of the "
		       "mouth, each pair from the picture's left to its right";
	if (x[1] - x[0] < (float)height / 10)
		return "the eyes must be at least a tenth of the input's height apart; state "
		       "pixels, not fractions";
	return NULL;
}
