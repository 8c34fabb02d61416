#include "area.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "area_avx2.h"
#include "base/clones.h"
#include "base/priority.h"

#define CHANNELS 3
/* New pixels that are made at once when a picture is halved. */
#define HALVE_RUN 256

/* A pixel, and one sample more that is ignored. */
typedef float area_pixel __attribute__((vector_size(16), aligned(4), may_alias));

static struct area_span find_span(size_t i, double origin, double length, size_t to)
{
	double scale = length / (double)to;
	double start = origin + (double)i * scale, end = fmin(start + scale, origin + length);
	/* What is less than a thousandth is rounding. */
	size_t first = (size_t)(start + 1e-3), last = (size_t)ceil(end - 1e-3) - 1;

	if (first == last)
		return (struct area_span){first, last, (float)(end - start), 0};
	return (struct area_span){first, last, (float)((double)(first + 1) - start),
				  (float)(end - (double)last)};
}

/* Adds a row, weighted. */
static void add_row(float *restrict sum, const uint8_t *restrict row, size_t n, float weight)
{
	for (size_t i = 0; i < n; i++)
		sum[i] += weight * (float)row[i];
}

static void set_row(float *restrict sum, const uint8_t *restrict row, size_t n, float weight)
{
	for (size_t i = 0; i < n; i++)
		sum[i] = weight * (float)row[i];
}

static void sum_rows(const struct area_picture *from, struct area_span rows, float *sum)
{
	const uint8_t *row = from->pixels + rows.first * from->pitch;
	size_t n = CHANNELS * from->width;

	if (area_avx2_sum_rows(from->pixels, from->pitch, rows, n, sum) == n)
		return;
	set_row(sum, row, n, rows.of_first);
	for (size_t y = rows.first + 1; y < rows.last; y++)
		add_row(sum, row += from->pitch, n, 1);
	if (rows.last > rows.first)
		add_row(sum, row + from->pitch, n, rows.of_last);
}

/* Every new column has the same number of weights, so that the loop over them is predicted. */
struct area_columns {
	size_t n, taps;
	size_t *starts;
	float *weights;
};

static size_t area_count_taps(struct area_window window, size_t n)
{
	size_t most = 1;

	for (size_t x = 0; x < n; x++) {
		const struct area_span span = find_span(x, window.x, window.width, n);

		most = MAX(most, span.last - span.first + 1);
	}
	return most;
}

static void area_weigh_columns(const struct area_columns *columns, struct area_window window)
{
	for (size_t x = 0; x < columns->n; x++) {
		const struct area_span span = find_span(x, window.x, window.width, columns->n);
		float *weights = columns->weights + x * columns->taps;

		columns->starts[x] = CHANNELS * span.first;
		weights[0] = span.of_first;
		for (size_t i = span.first + 1; i <= span.last; i++)
			weights[i - span.first] = i < span.last ? 1 : span.of_last;
	}
}

static inline void area_sum_taps(const float *sum, struct area_columns columns, size_t taps,
				 float *to)
{
	for (size_t x = 0; x < columns.n; x++) {
		const float *at = sum + columns.starts[x], *weights = columns.weights + x * taps;
		area_pixel pixel = weights[0] * *(const area_pixel *)at;

		for (size_t i = 1; i < taps; i++)
			pixel += weights[i] * *(const area_pixel *)(at + CHANNELS * i);
		*(area_pixel *)(to + CHANNELS * x) = pixel;
	}
}

/* The compiler unrolls the loop for the most frequent numbers of weights. */
static void sum_columns(const float *sum, const struct area_columns *columns, float *to)
{
	if (columns->taps == 3)
		area_sum_taps(sum, *columns, 3, to);
	else if (columns->taps == 4)
		area_sum_taps(sum, *columns, 4, to);
	else
		area_sum_taps(sum, *columns, columns->taps, to);
}

static void area_round(const float *restrict sums, size_t n, float share, uint8_t *restrict to)
{
	for (size_t i = 0; i < n; i++)
		to[i] = (uint8_t)(sums[i] * share + 0.5f);
}

BM_CLONES int area_shrink_window(const struct area_picture *from, struct area_window window,
				 const struct area_picture *to)
{
	const size_t n = to->width, taps = area_count_taps(window, n);
	const struct area_columns columns = {n, taps, malloc(n * sizeof(size_t)),
					     calloc(n * taps, sizeof(float))};
	float *wide = calloc(CHANNELS * (from->width + taps), sizeof(*wide));
	float *narrow = calloc(CHANNELS * n + 1, sizeof(*narrow));
	const float share =
		(float)((double)n * (double)to->height / (window.width * window.height));
	const int error = columns.starts && columns.weights && wide && narrow ? 0 : BM_ENOMEM;

	assert(to->width <= from->width && to->height <= from->height);
	priority_poll();
	if (!error)
		area_weigh_columns(&columns, window);
	for (size_t y = 0; !error && y < to->height; y++) {
		sum_rows(from, find_span(y, window.y, window.height, to->height), wide);
		sum_columns(wide, &columns, narrow);
		area_round(narrow, CHANNELS * n, share, to->pixels + y * to->pitch);
	}
	free(columns.starts);
	free(columns.weights);
	free(wide);
	free(narrow);
	return error;
}

int area_shrink(const struct area_picture *from, const struct area_picture *to)
{
	return area_shrink_window(
		from, (struct area_window){0, 0, (double)from->width, (double)from->height}, to);
}

/* Vectors compute the mean at every old pixel faster than at every second one. */
static void area_halve_run(const uint8_t *upper, const uint8_t *lower, size_t n, uint8_t *to)
{
	uint8_t means[2 * CHANNELS * HALVE_RUN];

	for (size_t i = 0; i < CHANNELS * (2 * n - 1); i++)
		means[i] = (uint8_t)((upper[i] + upper[i + CHANNELS] + lower[i] +
				      lower[i + CHANNELS] + 2) >>
				     2);
	for (size_t x = 0; x < n - 1; x++)
		memcpy(to + CHANNELS * x, means + x * 2 * CHANNELS, sizeof(uint32_t));
	memcpy(to + CHANNELS * (n - 1), means + (n - 1) * 2 * CHANNELS, CHANNELS);
}

void area_halve(const struct area_picture *from, const struct area_picture *to)
{
	assert(2 * to->width <= from->width && 2 * to->height <= from->height);
	for (size_t y = 0; y < to->height; y++) {
		const uint8_t *upper = from->pixels + 2 * y * from->pitch,
			      *lower = upper + from->pitch;
		uint8_t *row = to->pixels + y * to->pitch;

		for (size_t x = area_avx2_halve(upper, lower, to->width, row); x < to->width;
		     x += HALVE_RUN)
			area_halve_run(upper + x * 2 * CHANNELS, lower + x * 2 * CHANNELS,
				       MIN(HALVE_RUN, to->width - x), row + x * CHANNELS);
	}
}
