/* The heads of templates: the axes of a gallery, and coordinates on them in a few bits. */
#include <assert.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/priority.h"
#include "code_planes.h"
#include "kernel.h"
#include "score.h"

/* Templates that are summed up at once, as many as the longest sum of a kernel has elements. */
#define SUM CODE_MAX_DIM
/* Each round turns the axes further to where templates spread most, twice. */
#define ROUNDS 4
/* The square of the share of all variance below which an axis is noise. */
#define NO_VARIANCE 1e-10f

/*
 * Rounding of float32. Each element of a head is a sum of at most 68 steps in a row, so it is off
 * by 4.1e-6 at most, and 255 of them together by 6.5e-5. Two heads change their product by twice
 * that (HEAD_SLACK), and the square of a head's length as much. Templates are of unit length within
 * 1e-5, which adds 2e-5 to that square.
 */
#define HEAD_BESIDE 2e-4

/*
 * What a stage costs, in elements of a head: scoring a row that is left, and comparing one by
 * nibbles alone. Only the choice of the number of axes depends on these.
 */
#define COST_LEFT    4000
#define COST_NIBBLES 2 /* for each element of a template */
/* The bar for which the number of axes is chosen, less what rounding to integers takes. */
#define USUAL_BAR 0.31

/* The products of all rows with all others, at most 0.2 ms of them at a time. */
static void axes_products(const float *rows, size_t n, const float *others, size_t m, size_t dim,
			  float *out)
{
	for (size_t p = 0; p < m; p += 4) {
		score_kernel()->scan(rows, n, others + p * dim, m - p < 4 ? m - p : 4, dim,
				     out + p * n);
		priority_offer();
	}
}

/* out[i * dim + j]: the sum over all templates of elements i and j multiplied. */
static void axes_moments(const float *templates, size_t n, size_t dim, float *turned, float *sums,
			 float *out)
{
	memset(out, 0, dim * dim * sizeof(float));
	for (size_t first = 0; first < n; first += SUM) {
		memset(turned, 0, dim * SUM * sizeof(float));
		for (size_t k = first; k < n && k < first + SUM; k++) {
			for (size_t i = 0; i < dim; i++)
				turned[i * SUM + k - first] = templates[k * dim + i];
		}
		axes_products(turned, dim, turned, dim, SUM, sums);
		for (size_t i = 0; i < dim * dim; i++)
			out[i] += sums[i] / (float)n;
	}
}

/* In steps of a known length, which compilers turn into vectors. */
static void axes_subtract(float *restrict row, const float *restrict other, float along, size_t dim)
{
	for (size_t i = 0; i < dim; i += SCORE_LANES) {
		for (size_t j = 0; j < SCORE_LANES; j++)
			row[i + j] -= along * other[i + j];
	}
}

/* Gram and Schmidt's. An axis with nothing of its own becomes zero. */
static void axes_orthonormalise(float *axes, size_t n, size_t dim)
{
	for (size_t r = 0; r < n; r++) {
		float *row = axes + r * dim, length;

		for (size_t s = 0; s < r; s++) {
			const float *other = axes + s * dim;

			axes_subtract(row, other, score_dot(row, other, dim), dim);
		}
		length = sqrtf(score_dot(row, row, dim));
		for (size_t i = 0; i < dim; i++)
			row[i] = length > NO_VARIANCE ? row[i] / length : 0;
		priority_offer();
	}
}

/*
 * Makes sure that the axes lengthen no vector, which is all that the bound needs of them. The
 * square of what they can lengthen one by is the largest eigenvalue of their products with each
 * other, at most one and the length of all deviations. Products are off by 4.1e-6, 255² of them
 * together by 1.1e-3.
 */
static void axes_shrink(float *axes, size_t n, size_t dim, float *products)
{
	double square = 0;
	float scale;

	axes_products(axes, n, axes, n, dim, products);
	for (size_t i = 0; i < n * n; i++) {
		double off = (double)products[i] - (i % (n + 1) == 0 && products[i] > 0.5f);

		square += off * off;
	}
	scale = (float)(1 / sqrt(1.0011 + sqrt(square)));
	for (size_t i = 0; i < n * dim; i++)
		axes[i] *= scale;
}

/* How many axes make the least work; 0 where nibbles alone are faster. */
static size_t axes_choose(const float *axes, const float *moved, size_t n, size_t dim, double all)
{
	double beside = 1, squares = 0, least = COST_NIBBLES * (double)dim;
	size_t best = 0;

	for (size_t i = 0; i < n; i++) {
		double share = (double)score_dot(axes + i * dim, moved + i * dim, dim) / all, cost;

		beside -= share;
		squares += share * share;
		cost = (double)i + COST_LEFT * erfc((USUAL_BAR - beside) / sqrt(2 * squares)) / 2;
		if (i % 2 == 0 && cost < least) {
			least = cost;
			best = i + 1;
		}
	}
	return best;
}

int code_axes_find(struct code_axes *out, const float *templates, size_t n, size_t dim)
{
	size_t room = dim * (SUM + 2 * dim), axes = CODE_MAX_HEAD - 1;
	float *turned = malloc(room * sizeof(float)), *moments, *moved;
	double all = 0;

	assert(dim % 16 == 0 && dim <= CODE_MAX_DIM);
	if (!turned)
		return BM_ENOMEM;
	axes = axes < dim ? axes : dim;
	moments = turned + dim * SUM;
	moved = moments + dim * dim;
	axes_moments(templates, n, dim, turned, moved, moments);
	for (size_t i = 0; i < dim; i++)
		all += (double)moments[i * dim + i];
	axes_products(moments, dim, moments, dim, dim, turned);
	/* Templates are rotated at random, so that any directions do to begin with. */
	memcpy(out->axes, turned, axes * dim * sizeof(float));
	for (size_t round = 0; round < ROUNDS; round++) {
		axes_orthonormalise(out->axes, axes, dim);
		axes_products(turned, dim, out->axes, axes, dim, moved);
		memcpy(out->axes, moved, axes * dim * sizeof(float));
	}
	axes_orthonormalise(out->axes, axes, dim);
	axes_products(moments, dim, out->axes, axes, dim, moved);
	out->dim = dim;
	out->n = all > 0 ? axes_choose(out->axes, moved, axes, dim, all) : 0;
	if (out->n)
		axes_shrink(out->axes, out->n, dim, moved);
	bytes_wipe(turned, room * sizeof(float));
	free(turned);
	return 0;
}

size_t code_head_bytes(size_t rows, const struct code_axes *axes)
{
	return (rows + SIGN_BLOCK - 1) / SIGN_BLOCK * head_block_bytes(axes->n + 1);
}

/* To the nearest integer within the limits; what is not a number is the lower one. */
static int head_integer(double x)
{
	x = x > -HEAD_LIMIT ? x : -HEAD_LIMIT;
	x = x < HEAD_LIMIT ? x : HEAD_LIMIT;
	return (int)(x + HEAD_LIMIT + 0.5) - HEAD_LIMIT;
}

/*
 * From coordinates to integers, the last one for what is beside the axes. Returns the distance
 * between the two, in which a coordinate out of range counts, too.
 */
static double head_round(const float *on_axes, size_t n, int *out, double *length)
{
	double square = 0, miss = 0, whole = 0;

	for (size_t i = 0; i <= n; i++) {
		double x = i < n ? (double)on_axes[i] : sqrt(fmax(0, 1 - square) + HEAD_BESIDE);
		double off;

		square += x * x;
		out[i] = head_integer(x * HEAD_SCALE);
		off = x - (double)out[i] / HEAD_SCALE;
		miss += off * off;
		whole += (double)out[i] * out[i];
	}
	*length = sqrt(whole);
	return sqrt(miss);
}

static void head_store(const float *on_axes, size_t n, size_t row, uint8_t *plane)
{
	uint8_t *block = plane + row / SIGN_BLOCK * head_block_bytes(n + 1);
	int value[CODE_MAX_HEAD];
	double length, miss = head_round(on_axes, n, value, &length);
	bool fits = miss <= HEAD_MISS_MAX && length <= HEAD_LENGTH_MAX * HEAD_SCALE;
	int16_t add = fits ? (int16_t)ceil(HEAD_ONE * 1.0002 * miss) : INT16_MAX;

	row %= SIGN_BLOCK;
	memcpy(block + row * sizeof(add), &add, sizeof(add));
	block += SIGN_BLOCK * sizeof(add);
	for (size_t i = 0; i <= n; i++)
		block[(i / 2 * SIGN_BLOCK + row) * 2 + i % 2] =
			(uint8_t)(HEAD_LIMIT + (fits ? value[i] : 0));
}

void code_head_encode(const struct code_axes *axes, const float *templates, size_t first, size_t n,
		      void *plane)
{
	float on_axes[CODE_MAX_PROBES * CODE_MAX_HEAD];

	for (size_t done = 0; done < n; done += CODE_MAX_PROBES) {
		size_t some = n - done < CODE_MAX_PROBES ? n - done : CODE_MAX_PROBES;

		score_kernel()->scan(axes->axes, axes->n, templates + done * axes->dim, some,
				     axes->dim, on_axes);
		for (size_t k = 0; k < some; k++)
			head_store(on_axes + k * axes->n, axes->n, first + done + k, plane);
	}
	bytes_wipe(on_axes, sizeof(on_axes));
}

void code_head_init(struct code_head *head, const struct code_axes *axes, const float *vector)
{
	float on_axes[CODE_MAX_HEAD];
	int value[CODE_MAX_HEAD];

	score_kernel()->scan(axes->axes, axes->n, vector, 1, axes->dim, on_axes);
	head->n = axes->n + 1;
	head->miss = head_round(on_axes, axes->n, value, &head->length);
	head->sum = 0;
	for (size_t i = 0; i < head->n; i++) {
		head->pairs[i / 2][i % 2] = head->pairs[i / 2][i % 2 + 2] = (int8_t)value[i];
		head->sum += value[i];
	}
	bytes_wipe(on_axes, sizeof(on_axes));
	bytes_wipe(value, sizeof(value));
}
