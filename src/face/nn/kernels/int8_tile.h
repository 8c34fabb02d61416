/*
 * Products in 8-bit integers (int8.h). An instruction set also defines:
 *   INT8_NARROW          whether it uses the narrow format
 *   vec_dot              adds the products of unsigned inputs and signed weights to the sums
 *   vec_dot_word         instead of vec_dot, if a register holds a block: uses one of its words
 *   INT8_LOWEST          only if inputs are signed: the byte of a pixel's least value
 *   vec_dot_first        narrow only: returns the products without adding them
 *   vec_widen            narrow only: adds 16-bit sums, times their multipliers, to 32-bit sums
 *   vec_min, vec_max, vec_least, vec_greatest   of two registers, and of one register's lanes
 *   vec_store_bytes      rounds four registers, and stores them as bytes
 */
#include <string.h>

#include "epilogue_tile.h"
#include "int8.h"

#ifndef INT8_LOWEST
#define INT8_LOWEST 0
#endif
#define INT8_BLOCK_WORDS (INT8_STEPS + INT8_NARROW)

/* Loads one register of a panel of weights, whose groups are pitch floats apart. */
TILE_INLINE VEC int8_load(const float *weights, size_t pitch, unsigned word, unsigned v)
{
	return vec_load(weights + v / VECS * pitch + word * NN_LANES + v % VECS * WIDTH);
}

/* Adds the products of the block that begins at word i of each pixel. */
TILE_INLINE void int8_add_block(const float *const *in, size_t i, const float *weights,
				size_t pitch, lanes_ints sum[][4 * VECS], const unsigned pixels,
				const unsigned vecs)
{
#if INT8_NARROW
	lanes_ints part[16][4 * VECS];
#endif
	VEC w[4 * VECS];

#if INT8_NARROW || defined(vec_dot_word)
	UNROLL
#endif
	for (unsigned step = 0; step < INT8_STEPS; step++) {
		UNROLL
		for (unsigned v = 0; v < vecs; v++)
			w[v] = int8_load(weights, pitch, step, v);
		UNROLL
		for (unsigned p = 0; p < pixels; p++) {
#if defined(vec_dot_word)
			const VEC x = vec_load(in[p] + i);
#else
			const VEC x = vec_spread(in[p] + i + step);
#endif

			UNROLL
			for (unsigned v = 0; v < vecs; v++)
#if INT8_NARROW
				part[p][v] = step ? vec_dot(x, w[v], part[p][v])
						  : vec_dot_first(x, w[v]);
#elif defined(vec_dot_word)
				sum[p][v] = vec_dot_word(x, step, w[v], sum[p][v]);
#else
				sum[p][v] = vec_dot(x, w[v], sum[p][v]);
#endif
		}
	}
#if INT8_NARROW
	UNROLL
	for (unsigned v = 0; v < vecs; v++) {
		w[v] = int8_load(weights, pitch, INT8_STEPS, v);
		UNROLL
		for (unsigned p = 0; p < pixels; p++)
			sum[p][v] = vec_widen(part[p][v], w[v], sum[p][v]);
	}
#endif
}

TILE_INLINE void tile_multiply(const struct nn_matmul *job, size_t pixel, size_t group,
			       struct tile_ahead ahead, const unsigned pixels, const unsigned vecs)
{
	const size_t pitch = job->k * NN_LANES, depth = job->in_pitch - 2;
	const float *weights = (const float *)job->weights + group * pitch;
	const float *bias = job->epilogue.bias + group * NN_LANES;
	/* A single pixel waits for memory, and prefetches every cache line. */
	const unsigned prefetches = pixels == 1 ? INT8_BLOCK_WORDS : vecs / 2 + vecs % 2;
	const float *in[16];
	lanes_ints sum[16][4 * VECS];
	VEC results[16][4 * VECS];

	UNROLL
	for (unsigned p = 0; p < pixels; p++) {
		in[p] = job->in + (pixel + p) * job->in_pitch;
		TILE_OPAQUE(in[p]);
		UNROLL
		for (unsigned v = 0; v < vecs; v++)
			sum[p][v] = (lanes_ints){0};
	}
	ahead.step = ahead.step * INT8_BLOCK_WORDS / prefetches;
	for (size_t i = 0; i < depth; i += INT8_STEPS, weights += INT8_BLOCK_WORDS * NN_LANES) {
		TILE_OPAQUE(i);
		UNROLL
		for (unsigned j = 0; j < prefetches; j++, ahead.address += ahead.step)
			__builtin_prefetch((const void *)ahead.address, 0, 2);
		int8_add_block(in, i, weights, pitch, sum, pixels, vecs);
	}
	UNROLL
	for (unsigned i = 0; i < pixels * vecs; i++) {
		const unsigned p = i / vecs, v = i % vecs;
		const VEC scale = vec_spread(in[p] + depth) * int8_load(weights, pitch, 0, v);
		const VEC offset =
			vec_fma(vec_spread(in[p] + depth + 1), int8_load(weights, pitch, 1, v),
				vec_load(bias + v * WIDTH));

		results[p][v] = vec_fma(__builtin_convertvector(sum[p][v], VEC), scale, offset);
	}
	tile_epilogue_all(&job->epilogue, pixel, group * NN_LANES, results, pixels, vecs);
}

#include "matmul_tile.h"

/* Floats that are quantised at once. */
#define INT8_CHUNK (4 * WIDTH)
/* The least scale, for a pixel whose values are all equal. */
#define INT8_MIN_SCALE 1e-30f

struct int8_range {
	float least, scale;
};

/* The range includes 0, which is the value of the padding. */
TILE_INLINE struct int8_range int8_find_range(const float *in, size_t whole, const float *rest)
{
	VEC low[2] = {{0}}, high[2] = {{0}};
	float least;

	for (size_t i = 0; i < whole + (rest ? INT8_CHUNK : 0); i += INT8_CHUNK) {
		const float *from = i < whole ? in + i : rest;

		UNROLL
		for (unsigned v = 0; v < 2; v++) {
			const VEC a = vec_load(from + v * WIDTH),
				  b = vec_load(from + (v + 2) * WIDTH);

			low[v] = vec_min(low[v], vec_min(a, b));
			high[v] = vec_max(high[v], vec_max(a, b));
		}
	}
	least = vec_least(vec_min(low[0], low[1]));
	return (struct int8_range){least, (vec_greatest(vec_max(high[0], high[1])) - least) *
							  (1.0f / INT8_LEVELS) +
						  INT8_MIN_SCALE};
}

TILE_INLINE void int8_quantise_chunk(const float *in, float factor, float offset, float *to)
{
	VEC x[4];

	UNROLL
	for (unsigned v = 0; v < 4; v++)
		x[v] = vec_fma(vec_load(in + v * WIDTH), vec_spread(&factor), vec_spread(&offset));
	vec_store_bytes(to, x);
}

/* Quantises the k values of a pixel. It writes up to WIDTH words beyond the pixel's end. */
TILE_INLINE void int8_quantise(const float *in, size_t k, const float *rest,
			       struct int8_range range, float *to)
{
	const size_t depth = int8_blocks(k) * INT8_STEPS;
	const float factor = 1 / range.scale, zero = range.least - INT8_LOWEST * range.scale;
	size_t i = 0;

	for (; i + INT8_CHUNK <= k; i += INT8_CHUNK)
		int8_quantise_chunk(in + i, factor, -zero * factor, to + i / 4);
	if (i < k)
		int8_quantise_chunk(rest, factor, -zero * factor, to + i / 4);
	to[depth] = range.scale;
	to[depth + 1] = zero;
}

/* Finding a pixel's range has a long latency, so it begins this many pixels ahead. */
#define INT8_AHEAD 4

static void int8_quantise_all(const float *in, size_t m, size_t k, size_t pitch, float *to)
{
	const size_t whole = k / INT8_CHUNK * INT8_CHUNK;
	struct int8_range ranges[INT8_AHEAD] = {{0}};
	float rests[INT8_AHEAD][INT8_CHUNK] = {{0}};

	for (size_t i = 0; i < m + INT8_AHEAD; i++) {
		struct int8_range *range = &ranges[i % INT8_AHEAD];
		float *rest = rests[i % INT8_AHEAD];

		if (i >= INT8_AHEAD) {
			int8_quantise(in + (i - INT8_AHEAD) * pitch, k, rest, *range, to);
			to += int8_words(k, false);
		}
		if (i < m && whole < k)
			memcpy(rest, in + i * pitch + whole, (k - whole) * sizeof(float));
		if (i < m)
			*range = int8_find_range(in + i * pitch, whole, whole < k ? rest : NULL);
	}
}

static size_t int8_kernel_words(size_t k)
{
	return int8_words(k, INT8_NARROW);
}

static void int8_kernel_pack(const float *weights, size_t n, size_t k, void *to)
{
	int8_pack(weights, n, k, INT8_NARROW, to);
}

/* Works on one block of pixels at a time, so that their integers are still in the cache. */
static void int8_matmul(const struct nn_matmul *job)
{
	struct nn_matmul bytes = *job;
	float *quantised = job->scratch;

	bytes.in = quantised;
	bytes.in_pitch = int8_words(job->k, false);
	bytes.k = int8_kernel_words(job->k);
	for (size_t pixel = 0; pixel < job->m; pixel += bytes.m) {
		bytes.m = tile_block(job->m - pixel);
		int8_quantise_all(job->in + pixel * job->in_pitch, bytes.m, job->k, job->in_pitch,
				  quantised);
		tile_matmul(&bytes);
		nn_epilogue_skip(&bytes.epilogue, bytes.m);
	}
}

#define INT8_KERNEL                                                                                \
	.precision = NN_INT8, .words = int8_kernel_words, .pack = int8_kernel_pack,                \
	.matmul = int8_matmul
