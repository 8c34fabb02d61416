#include "recognise.h"

#include <math.h>

#include "base/clones.h"

struct recognise_sums {
	double values[PACK_MAX_FEATURES / 2], squares[PACK_MAX_FEATURES / 2];
};

static inline void recognise_add(struct recognise_sums *sums, size_t channel, float value)
{
	sums->values[channel] += (double)value;
	sums->squares[channel] += (double)value * (double)value;
}

BM_CLONES void recognise_describe(const struct network_output *map, float *features)
{
	const size_t channels = map->channels, pixels = map->len / channels;
	struct recognise_sums sums = {0};

	for (size_t i = 0; i < pixels; i++) {
		for (size_t c = 0; c < channels; c++)
			recognise_add(&sums, c,
				      map->data[map->is_nhwc ? i * channels + c : c * pixels + i]);
	}
	for (size_t c = 0; c < channels; c++) {
		const double mean = sums.values[c] / (double)pixels;

		features[c] = (float)mean;
		features[channels + c] =
			(float)sqrt(fmax(sums.squares[c] / (double)pixels - mean * mean, 0));
	}
}

float recognise_measure(const float *weights, const float *features, size_t n)
{
	double sum = (double)weights[0];

	for (size_t i = 0; i < n; i++)
		sum += (double)weights[i + 1] * (double)features[i];
	return (float)fmin(fmax(sum, 0), 1);
}
