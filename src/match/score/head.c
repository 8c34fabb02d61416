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
#include "split.h"

/* Templates that are summed up at once, as many as the longest sum of a kernel has elements. */
#define SUM CODE_MAX_DIM
/* Each round turns the axes further to where templates spread most, twice. */
#define ROUNDS 5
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
#define COST_NIBBLES 1 /* for each element of a template */
/* The bar for which the number of axes is chosen, less what rounding to integers takes. */
#define USUAL_BAR 0.275

/* Below this dimension, four-bit heads pass too many rows to make a second pass worthwhile. */
#define FULL_HEAD_MIN 128

/* The step that rounds a normal distribution to 16 values best, in deviations (Max 1960). */
#define HEAD_STEP     0.335
#define HEAD_MIN_STEP 1e-4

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

/* Directions to begin with. Regular ones could be blind to some of the templates' axes. */
static void axes_scatter(float *axes, size_t n)
{
	uint64_t state = 1;

	for (size_t i = 0; i < n; i++) {
		state = state * UINT64_C(6364136223846793005) + 1;
		axes[i] = (float)(state >> 40) / 0x1p23f - 1;
	}
}

/* Gram and Schmidt's. Axes with nothing of their own become zero, and go to the end. */
static void axes_orthonormalise(float *axes, size_t n, size_t dim)
{
	size_t kept = 0;

	for (size_t r = 0; r < n; r++) {
		float *row = axes + r * dim, length;

		for (size_t s = 0; s < kept; s++) {
			const float *other = axes + s * dim;

			axes_subtract(row, other, score_dot(row, other, dim), dim);
		}
		length = sqrtf(score_dot(row, row, dim));
		for (size_t i = 0; length > NO_VARIANCE && i < dim; i++)
			axes[kept * dim + i] = row[i] / length;
		kept += length > NO_VARIANCE;
		priority_offer();
	}
	memset(axes + kept * dim, 0, (n - kept) * dim * sizeof(float));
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
		if (i % 4 == 2 && cost < least) {
			least = cost;
			best = i + 1;
		}
	}
	return best;
}

/*
 * Short templates get heads even if every axis is needed. These have as many bytes as the nibbles,
 * but a kernel for heads scans them about twice as fast.
 */
bool code_has_full_heads(size_t dim)
{
	return dim >= FULL_HEAD_MIN && dim < CODE_MAX_HEAD &&
	       score_kernel()->codes->heads != portable_heads;
}

/* What a template has on the axes, and the length of what is beside them. */
static void head_of(const struct code_axes *axes, const float *on_axes, double *out)
{
	double square = 0;

	for (size_t i = 0; i < axes->n; i++) {
		out[i] = (double)on_axes[i];
		square += out[i] * out[i];
	}
	out[axes->n] = sqrt(fmax(0, 1 - square) + HEAD_BESIDE);
}

/* Deleted templates are zero, and do not count. */
static void axes_measure_steps(struct code_axes *axes, const float *templates, size_t n)
{
	double sums[CODE_MAX_HEAD] = {0}, squares[CODE_MAX_HEAD] = {0}, head[CODE_MAX_HEAD];
	float on_axes[CODE_MAX_HEAD];
	double counted = 0;

	for (const float *one = templates; one < templates + n * axes->dim; one += axes->dim) {
		if (!(score_dot(one, one, axes->dim) > 0.5f))
			continue;
		score_kernel()->scan(axes->axes, axes->n, one, 1, axes->dim, on_axes);
		head_of(axes, on_axes, head);
		for (size_t i = 0; i <= axes->n; i++) {
			sums[i] += head[i];
			squares[i] += head[i] * head[i];
		}
		counted++;
		priority_offer();
	}
	for (size_t i = 0; i <= axes->n; i++) {
		const double mean = sums[i] / fmax(counted, 1);
		const double deviation = sqrt(fmax(squares[i] / fmax(counted, 1) - mean * mean, 0));

		axes->mean[i] = (float)mean;
		axes->step[i] = (float)fmax(HEAD_STEP * deviation, HEAD_MIN_STEP);
	}
	bytes_wipe(on_axes, sizeof(on_axes));
	bytes_wipe(head, sizeof(head));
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
	axes_scatter(out->axes, axes * dim);
	for (size_t round = 0; round < ROUNDS; round++) {
		axes_orthonormalise(out->axes, axes, dim);
		axes_products(turned, dim, out->axes, axes, dim, moved);
		memcpy(out->axes, moved, axes * dim * sizeof(float));
	}
	axes_orthonormalise(out->axes, axes, dim);
	axes_products(moments, dim, out->axes, axes, dim, moved);
	out->dim = dim;
	out->is_split = false;
	out->n = all > 0 ? axes_choose(out->axes, moved, axes, dim, all) : 0;
	if (all > 0 && !out->n && code_has_full_heads(dim))
		out->n = dim - 1;
	if (out->n) {
		axes_shrink(out->axes, out->n, dim, moved);
		axes_measure_steps(out, templates, n);
	}
	bytes_discard(turned, room * sizeof(float));
	return 0;
}

void code_axes_split(struct code_axes *axes)
{
	axes->is_split = axes->n + 1 == SPLIT_N;
}

size_t code_plane_bytes(const struct code_axes *axes, size_t rows)
{
	if (!axes->is_split || !rows)
		return code_head_bytes(rows, axes->n);
	return split_low_at((rows - 1) / SIGN_BLOCK) + SPLIT_LOW;
}

size_t code_head_bytes(size_t rows, size_t n_axes)
{
	return (rows + SIGN_BLOCK - 1) / SIGN_BLOCK * head_block_bytes(n_axes + 1);
}

static void head_store(const uint8_t *steps, size_t n, uint16_t miss, size_t row, uint8_t *plane)
{
	uint8_t *block = plane + row / SIGN_BLOCK * head_block_bytes(n);

	row %= SIGN_BLOCK;
	memcpy(block + row * sizeof(miss), &miss, sizeof(miss));
	block += SIGN_BLOCK * sizeof(miss) + 2 * row;
	for (size_t i = 0; i < n; i += 4, block += 2 * SIGN_BLOCK) {
		block[0] = (uint8_t)(steps[i] | steps[i + 2] << 4);
		block[1] = (uint8_t)(steps[i + 1] | steps[i + 3] << 4);
	}
}

/* Returns how far the steps are from the head, for which the probe's length is allowed. */
static uint16_t head_round(const struct code_axes *axes, const double *head, uint8_t *steps)
{
	const size_t n = axes->n + 1;
	double miss = 0, squares = 0;

	for (size_t i = 0; i < n; i++) {
		const double from = head[i] - (double)axes->mean[i],
			     at = from / (double)axes->step[i] + 8;
		double middle;

		/* What is not a number is the lowest step. */
		steps[i] = at > 0 ? (uint8_t)(at < 15 ? at : 15) : 0;
		middle = steps[i] - 7.5;
		squares += middle * middle;
		miss += pow(from - middle * (double)axes->step[i], 2);
	}
	miss = 1.0002 * sqrt(miss);
	if (miss <= HEAD_MAX_MISS && squares <= HEAD_MAX_STEPS * HEAD_MAX_STEPS * (double)n)
		return (uint16_t)ceil(miss * 0x1p16);
	return HEAD_UNFIT;
}

void code_head_erase(size_t n_axes, size_t row, void *plane)
{
	static const uint8_t none[CODE_MAX_HEAD];

	head_store(none, n_axes + 1, 0, row, plane);
}

void code_plane_erase(const struct code_axes *axes, size_t row, void *plane)
{
	if (axes->is_split)
		split_erase(row, plane);
	else
		code_head_erase(axes->n, row, plane);
}

void code_head_encode(const struct code_axes *axes, const float *templates, size_t first, size_t n,
		      void *plane)
{
	float on_axes[CODE_MAX_PROBES * CODE_MAX_HEAD];
	uint8_t steps[CODE_MAX_HEAD] = {0};
	double head[CODE_MAX_HEAD];

	for (size_t done = 0; done < n; done += CODE_MAX_PROBES) {
		size_t some = n - done < CODE_MAX_PROBES ? n - done : CODE_MAX_PROBES;

		score_kernel()->scan(axes->axes, axes->n, templates + done * axes->dim, some,
				     axes->dim, on_axes);
		for (size_t k = 0; k < some; k++) {
			uint16_t miss;

			head_of(axes, on_axes + k * axes->n, head);
			miss = head_round(axes, head, steps);
			if (axes->is_split)
				split_store(axes, head, steps, miss, first + done + k, plane);
			else
				head_store(steps, axes->n + 1, miss, first + done + k, plane);
		}
	}
	bytes_wipe(on_axes, sizeof(on_axes));
	bytes_wipe(steps, sizeof(steps));
	bytes_wipe(head, sizeof(head));
}

void code_head_init(struct code_head *head, const struct code_axes *axes, const float *vector)
{
	double v[CODE_MAX_HEAD], largest = (double)INT8_MAX / HEAD_MAX_SCALE, errors = 0;
	float on_axes[CODE_MAX_HEAD];

	score_kernel()->scan(axes->axes, axes->n, vector, 1, axes->dim, on_axes);
	head_of(axes, on_axes, v);
	head->n = axes->n + 1;
	head->is_split = axes->is_split;
	for (size_t i = 0; i < head->n; i++)
		largest = fmax(largest, fabs(v[i] * (double)axes->step[i]));
	head->scale = (uint16_t)(INT8_MAX / largest);
	/* What a row adds for its distance is rounded down. */
	head->base = -1;
	for (size_t i = 0; i < head->n; i++) {
		const double exact = head->scale * v[i] * (double)axes->step[i];
		const int8_t value = (int8_t)lrint(exact);

		head->pairs[i / 2][i % 2] = head->pairs[i / 2][i % 2 + 2] = value;
		head->base += 7.5 * value - head->scale * v[i] * (double)axes->mean[i];
		errors += (exact - value) * (exact - value);
	}
	head->base -= HEAD_MAX_STEPS * sqrt(errors * (double)head->n);
	if (head->is_split)
		split_probe_init(head, axes, v);
	bytes_wipe(on_axes, sizeof(on_axes));
	bytes_wipe(v, sizeof(v));
}
