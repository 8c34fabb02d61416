/* Weights as integers of 16 bits, for the kernels of int16_tile.h. */
#include <math.h>
#include <string.h>

#include "kernel.h"

/* Returns the scale of a channel's integers. Rounding lengthens k of them by sqrt(k) / 2. */
static float int16_scale(const float *weights, size_t k)
{
	const double rounding = sqrt((double)k) / 2;
	const double length = INT32_MAX / (INT16_MAX + rounding) - rounding;
	double squares = 0, largest = 0;

	for (size_t i = 0; i < k; i++) {
		const double size = fabs((double)weights[i]);

		squares += size * size;
		largest = size > largest ? size : largest;
	}
	return (float)fmax(sqrt(squares) / length, largest / (double)NN_INT16_LENGTH);
}

void nn_pack_int16(const float *weights, size_t n, size_t k, void *to)
{
	const size_t pairs = (k + 1) / 2;

	memset(to, 0, nn_pad_to_lanes(n) * (pairs + 1) * sizeof(float));
	for (size_t c = 0; c < n; c++, weights += k) {
		char *lane = (char *)to +
			     (c / NN_LANES * (pairs + 1) * NN_LANES + c % NN_LANES) * sizeof(float);
		const float scale = int16_scale(weights, k);

		for (size_t i = 0; isnormal(scale) && i < k; i++) {
			const int16_t steps = (int16_t)lrintf(weights[i] / scale);

			memcpy(lane + (i / 2 * 2 * NN_LANES + i % 2) * sizeof(steps), &steps,
			       sizeof(steps));
		}
		memcpy(lane + pairs * NN_LANES * sizeof(float), &scale, sizeof(scale));
	}
}
