#include "recognise.h"

#include <math.h>

void recognise_describe(const float *map, size_t channels, size_t pixels, float *features)
{
	for (size_t c = 0; c < channels; c++, map += pixels) {
		double sum = 0, squares = 0, mean;

		for (size_t i = 0; i < pixels; i++) {
			sum += (double)map[i];
			squares += (double)map[i] * (double)map[i];
		}
		mean = sum / (double)pixels;
		features[c] = (float)mean;
		features[channels + c] =
			(float)sqrt(fmax(squares / (double)pixels - mean * mean, 0));
	}
}

float recognise_measure(const float *weights, const float *features, size_t n)
{
	double sum = (double)weights[0];

	for (size_t i = 0; i < n; i++)
		sum += (double)weights[i + 1] * (double)features[i];
	return (float)fmin(fmax(sum, 0), 1);
}
