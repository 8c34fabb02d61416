/*
 * The kernels of one instruction set, which defines before it includes this file:
 *   VEC, WIDTH          a register and the floats in it; NN_LANES is a multiple. C's operators
 *                       apply to VEC, as to every vector type of gcc and clang
 *   vec_load, vec_store, vec_add, vec_fma (a * b + c)
 *   vec_spread          one element of memory in every lane
 *   vec_multiply        of an element of the input and of the weights; vec_fma but for pairs
 *   vec_relu, vec_prelu x where it is positive, else 0 or x * slope
 *   TILES               registers and pixels of the tiles below, widest first. They are whole
 *                       groups, but for a last one that may follow a tile of one group
 *
 * Results are computed in tiles, so many pixels by so many groups of channels that the sums
 * stay in registers while the inputs run past: a tile of r pixels and v registers reads r + v
 * times for r * v multiplications.
 */
#define VECS (NN_LANES / WIDTH) /* registers for a group */

/* Loops over registers; sanitizers would check each copy, for minutes of the compiler's time. */
#if !defined(NDEBUG)
#define UNROLL
#elif defined(__clang__)
#define UNROLL _Pragma("clang loop unroll(full)")
#else
#define UNROLL _Pragma("GCC unroll 32")
#endif
/* The compiler keeps this one value, not all that it could work out from it in advance. */
#define TILE_OPAQUE(x) __asm__("" : "+r"(x))
/* Inlined with constants for its last arguments: the loops over registers vanish. */
#define TILE_INLINE static inline __attribute__((always_inline))

/* What is done with the sum of a register's channels, which began with the bias. */
TILE_INLINE void tile_epilogue(const struct nn_epilogue *epilogue, size_t pixel, size_t channel,
			       VEC sum)
{
	if (epilogue->add)
		sum = vec_add(sum, vec_load(epilogue->add + pixel * epilogue->add_pitch + channel));
	if (epilogue->relu)
		sum = vec_relu(sum);
	else if (epilogue->slope)
		sum = vec_prelu(sum, vec_load(epilogue->slope + channel));
	vec_store(epilogue->out + pixel * epilogue->out_pitch + channel, sum);
}

/* The same for all sums of a tile, with one decision for each step. */
TILE_INLINE void tile_epilogue_all(const struct nn_epilogue *epilogue, size_t pixel, size_t channel,
				   VEC sum[][4 * VECS], const unsigned pixels, const unsigned vecs)
{
	const size_t out_pitch = epilogue->out_pitch;
	float *out = epilogue->out + pixel * out_pitch + channel;

	if (epilogue->add) {
		const float *add = epilogue->add + pixel * epilogue->add_pitch + channel;

		UNROLL
		for (unsigned p = 0; p < pixels; p++, add += epilogue->add_pitch) {
			TILE_OPAQUE(add);
			UNROLL
			for (unsigned v = 0; v < vecs; v++)
				sum[p][v] += vec_load(add + v * WIDTH);
		}
	}
	if (epilogue->relu) {
		UNROLL
		for (unsigned i = 0; i < pixels * vecs; i++)
			sum[i / vecs][i % vecs] = vec_relu(sum[i / vecs][i % vecs]);
	} else if (epilogue->slope) {
		UNROLL
		for (unsigned i = 0; i < pixels * vecs; i++)
			sum[i / vecs][i % vecs] =
				vec_prelu(sum[i / vecs][i % vecs],
					  vec_load(epilogue->slope + channel + i % vecs * WIDTH));
	}
	UNROLL
	for (unsigned p = 0; p < pixels; p++, out += out_pitch) {
		TILE_OPAQUE(out);
		UNROLL
		for (unsigned v = 0; v < vecs; v++)
			vec_store(out + v * WIDTH, sum[p][v]);
	}
}

/*
 * Large networks read their weights from memory. So the tiles that use one panel of weights fetch
 * the next one, each its share, so many bytes for each input. That may be beyond the last panel.
 */
struct tile_ahead {
	uintptr_t address;
	size_t step;
};

/* Sums of floats begin with the bias. Those of integers get it last, with the scales of both sides.
 */
#if defined(TILE_SCALED)
#define TILE_SCALES      1
#define tile_begin(bias) ((VEC){0})
#else
#define TILE_SCALES      0
#define tile_begin(bias) vec_load(bias)
#endif

TILE_INLINE void tile_multiply(const struct nn_matmul *job, size_t pixel, size_t group,
			       struct tile_ahead ahead, const unsigned pixels, const unsigned vecs)
{
	const float *weights = (const float *)job->weights + group * job->k * NN_LANES;
	const float *bias = job->epilogue.bias + group * NN_LANES;
	const size_t step = job->k * NN_LANES, depth = job->k - TILE_SCALES;
	const size_t runs = job->runs ? job->n_runs : 1, len = job->runs ? job->run_len : depth;
	const float *in[16];
	VEC sum[16][4 * VECS];

	UNROLL
	for (unsigned p = 0; p < pixels; p++) {
		in[p] = p ? in[p - 1] + job->in_pitch : job->in + pixel * job->in_pitch;
		TILE_OPAQUE(in[p]);
		UNROLL
		for (unsigned v = 0; v < vecs; v++)
			sum[p][v] = tile_begin(bias + v * WIDTH);
	}
	for (size_t run = 0; run < runs; run++) {
		for (size_t i = job->runs ? job->runs[run] : 0, end = i + len; i < end; i++) {
			VEC w[4 * VECS];

			TILE_OPAQUE(i);
			UNROLL
			for (unsigned v = 0; v < vecs; v++)
				w[v] = vec_load(weights + v / VECS * step + v % VECS * WIDTH);
			weights += NN_LANES;
			__builtin_prefetch((const void *)ahead.address, 0, 2);
			ahead.address += ahead.step;
			UNROLL
			for (unsigned p = 0; p < pixels; p++) {
				VEC x = vec_spread(in[p] + i);

				UNROLL
				for (unsigned v = 0; v < vecs; v++)
					sum[p][v] = vec_multiply(x, w[v], sum[p][v]);
			}
		}
	}
#if defined(TILE_SCALED)
	UNROLL
	for (unsigned i = 0; i < pixels * vecs; i++) {
		const unsigned p = i / vecs, v = i % vecs;
		const VEC scale = vec_spread(in[p] + depth) *
				  vec_load(weights + v / VECS * step + v % VECS * WIDTH);

		sum[p][v] = vec_fma(vec_of_integers(sum[p][v]), scale, vec_load(bias + v * WIDTH));
	}
#endif
	tile_epilogue_all(&job->epilogue, pixel, group * NN_LANES, sum, pixels, vecs);
}

typedef void tile_function(const struct nn_matmul *job, size_t pixel, size_t group,
			   struct tile_ahead ahead);

/* A tile's size, and the functions for it, for one pixel less, and for a single pixel. */
struct tile {
	unsigned vecs, pixels;
	tile_function *full, *less, *one;
};

#define TILE_FUNCTION(name, vecs, pixels)                                                          \
	static void name(const struct nn_matmul *job, size_t pixel, size_t group,                  \
			 struct tile_ahead ahead)                                                  \
	{                                                                                          \
		tile_multiply(job, pixel, group, ahead, pixels, vecs);                             \
	}
#define TILE_FUNCTIONS(vecs, pixels)                                                               \
	TILE_FUNCTION(tile_full_##vecs, vecs, pixels)                                              \
	TILE_FUNCTION(tile_less_##vecs, vecs, (pixels)-1)                                          \
	TILE_FUNCTION(tile_one_##vecs, vecs, 1)
#define TILE_ENTRY(vecs, pixels)                                                                   \
	{vecs, pixels, tile_full_##vecs, tile_less_##vecs, tile_one_##vecs},

TILES(TILE_FUNCTIONS)

static const struct tile tiles[] = {TILES(TILE_ENTRY)};

static size_t tile_groups(const struct tile *tile)
{
	return (tile->vecs + VECS - 1) / VECS;
}

/* The widest that so many channels fill, or the narrowest. */
static const struct tile *tile_choose(size_t channels)
{
	const struct tile *tile = tiles, *last = tiles + sizeof(tiles) / sizeof(*tiles) - 1;

	while (tile < last && (size_t)(tile->vecs - 1) * WIDTH >= channels)
		tile++;
	return tile;
}

#define TILE_CACHE_LINE 64
#define TILE_NEAR_AHEAD 2048

/* Too few pixels for a tile. A panel may be larger than the cache here: it fetches from its own. */
static void tile_singly(const struct nn_matmul *job, const struct tile *tile, size_t group)
{
	const float *panel = (const float *)job->weights + group * job->k * NN_LANES;
	const struct tile_ahead ahead = {(uintptr_t)panel + TILE_NEAR_AHEAD, TILE_CACHE_LINE};

	for (size_t pixel = 0; pixel < job->m; pixel++)
		tile->one(job, pixel, group, ahead);
}

/*
 * Pixels up to end, by tiles of both sizes. Where those do not add up, the last one reaches back
 * over pixels that are done: they come out the same again.
 */
static void tile_columns(const struct nn_matmul *job, const struct tile *tile, size_t group,
			 size_t pixel, size_t end)
{
	const size_t less = tile->pixels - 1, bytes = NN_LANES * sizeof(float);
	size_t n = (end - pixel + less) / tile->pixels;
	struct tile_ahead ahead = {(uintptr_t)job->weights +
					   (group + tile_groups(tile)) * job->k * bytes,
				   (tile_groups(tile) * bytes + n - 1) / n};

	if (ahead.step > TILE_CACHE_LINE)
		ahead.step = TILE_CACHE_LINE;
	for (; n; n--, ahead.address += job->k * ahead.step) {
		if (end - pixel > n * less) {
			tile->full(job, pixel, group, ahead);
			pixel += tile->pixels;
		} else {
			tile->less(job, n == 1 ? end - less : pixel, group, ahead);
			pixel += less;
		}
	}
}

/* Pixels are multiplied in blocks that stay in the cache while all weights run past. */
#define TILE_BLOCK 240

static size_t tile_block(size_t left)
{
	return left < TILE_BLOCK * 3 / 2 ? left : TILE_BLOCK;
}

static void tile_matmul(const struct nn_matmul *job)
{
	for (size_t pixel = 0, end; pixel < job->m; pixel = end) {
		const struct tile *tile;

		end = pixel + tile_block(job->m - pixel);
		for (size_t group = 0; group * NN_LANES < job->n; group += tile_groups(tile)) {
			tile = tile_choose(job->n - group * NN_LANES);
			if (job->m < tile->pixels - 1)
				tile_singly(job, tile, group);
			else
				tile_columns(job, tile, group, pixel, end);
		}
	}
}

/* The taps that fall into the picture: first to end, by the place of the first. */
struct tile_taps {
	size_t first, end;
};

static struct tile_taps tile_clip(size_t at, unsigned before, unsigned taps, unsigned dilation,
				  unsigned size)
{
	struct tile_taps in = {0, taps};

	while (in.first < taps && at + in.first * dilation < before)
		in.first++;
	while (in.end > in.first && at + (in.end - 1) * dilation - before >= size)
		in.end--;
	return in;
}

/* One pixel, any filter. */
static void tile_depthwise_one(const struct nn_depthwise *job, unsigned x, unsigned y)
{
	struct tile_taps across = tile_clip((size_t)x * job->stride_x, job->left, job->taps_x,
					    job->dilation_x, job->in_width);
	struct tile_taps down = tile_clip((size_t)y * job->stride_y, job->top, job->taps_y,
					  job->dilation_y, job->in_height);

	for (size_t channel = 0; channel < job->channels; channel += NN_LANES) {
		VEC sum[VECS];

		UNROLL
		for (unsigned v = 0; v < VECS; v++)
			sum[v] = vec_load(job->epilogue.bias + channel + v * WIDTH);
		for (size_t ty = down.first; ty < down.end; ty++) {
			size_t row = y * job->stride_y + ty * job->dilation_y - job->top;
			const float *in = job->in + row * job->in_width * job->in_pitch + channel;
			const float *weights =
				job->weights + ty * job->taps_x * job->weight_pitch + channel;

			for (size_t tx = across.first; tx < across.end; tx++) {
				size_t column =
					x * job->stride_x + tx * job->dilation_x - job->left;

				UNROLL
				for (unsigned v = 0; v < VECS; v++)
					sum[v] = vec_fma(
						vec_load(in + column * job->in_pitch + v * WIDTH),
						vec_load(weights + tx * job->weight_pitch +
							 v * WIDTH),
						sum[v]);
			}
		}
		UNROLL
		for (unsigned v = 0; v < VECS; v++)
			tile_epilogue(&job->epilogue, (size_t)y * job->width + x,
				      channel + v * WIDTH, sum[v]);
	}
}

/*
 * A row of a 3x3 filter's results. A few neighbours at a time go through all channels, so memory is
 * read in its order, and an input is read once for all neighbours that it is part of.
 */
struct tile_row {
	const float *in, *weights;                /* in: the first column and row needed */
	size_t in_pitch, row_pitch, weight_pitch; /* floats */
	size_t channels;
	unsigned width, left;
	bool right; /* the last result reaches over the edge */
	struct nn_epilogue epilogue;
};

/* Results that are computed together; a row has as many at least. And registers of each. */
#define TILE_NEIGHBOURS 4
#define TILE_ABREAST    (VECS < 2 ? 1 : 2)

/* Adds one row of the filter. The first or last column of inputs may be outside the picture. */
TILE_INLINE void tile_add_taps(const struct tile_row *row, const float *in, const float *weights,
			       VEC sum[][4 * VECS], const unsigned stride, const bool first,
			       const bool last)
{
	VEC tap[3][TILE_ABREAST];

	UNROLL
	for (unsigned i = 0; i < 3 * TILE_ABREAST; i++)
		tap[i / TILE_ABREAST][i % TILE_ABREAST] = vec_load(
			weights + i / TILE_ABREAST * row->weight_pitch + i % TILE_ABREAST * WIDTH);
	UNROLL
	for (unsigned i = first; i < (TILE_NEIGHBOURS - 1) * stride + 3 - last;
	     i++, in += row->in_pitch) {
		TILE_OPAQUE(in);
		UNROLL
		for (unsigned v = 0; v < TILE_ABREAST; v++) {
			const VEC here = vec_load(in + v * WIDTH);

			UNROLL
			for (unsigned t = 0; t < 3; t++) {
				const unsigned p = (i - t) / stride;

				if (i >= t && (i - t) % stride == 0 && p < TILE_NEIGHBOURS)
					sum[p][v] = vec_fma(here, tap[t][v], sum[p][v]);
			}
		}
	}
}

/* The neighbours from this result on. */
TILE_INLINE void tile_channels(const struct tile_row *row, size_t x, const unsigned stride,
			       const unsigned rows, const bool first, const bool last)
{
	const float *start = row->in + (first ? 0 : (x * stride - row->left) * row->in_pitch);

	for (size_t channel = 0; channel < row->channels; channel += TILE_ABREAST * WIDTH) {
		const float *in = start + channel, *weights = row->weights + channel;
		VEC sum[TILE_NEIGHBOURS][4 * VECS];

		UNROLL
		for (unsigned i = 0; i < TILE_NEIGHBOURS * TILE_ABREAST; i++)
			sum[i / TILE_ABREAST][i % TILE_ABREAST] =
				vec_load(row->epilogue.bias + channel + i % TILE_ABREAST * WIDTH);
		UNROLL
		for (unsigned ty = 0; ty < rows;
		     ty++, in += row->row_pitch, weights += 3 * row->weight_pitch) {
			TILE_OPAQUE(in);
			TILE_OPAQUE(weights);
			tile_add_taps(row, in, weights, sum, stride, first, last);
		}
		tile_epilogue_all(&row->epilogue, x, channel, sum, TILE_NEIGHBOURS, TILE_ABREAST);
	}
}

TILE_INLINE void tile_filter(const struct tile_row row, const unsigned stride, const unsigned rows)
{
	size_t x = 0, last = row.width - TILE_NEIGHBOURS;

	if (row.left && row.right && !last) {
		tile_channels(&row, 0, stride, rows, true, true);
		return;
	}
	if (row.left) {
		tile_channels(&row, 0, stride, rows, true, false);
		x = TILE_NEIGHBOURS;
	}
	for (; x + row.right <= last; x += TILE_NEIGHBOURS)
		tile_channels(&row, x, stride, rows, false, false);
	/* As with pixels above, the last ones reach back. */
	if (row.right)
		tile_channels(&row, last, stride, rows, false, true);
	else if (x < row.width)
		tile_channels(&row, last, stride, rows, false, false);
}

/* Whether the loops above do: 3x3, by one or two pixels, at most one outside on each side. */
static bool tile_is_usual(const struct nn_depthwise *job)
{
	unsigned stride = job->stride_x;

	return job->taps_x == 3 && job->taps_y == 3 && job->dilation_x == 1 &&
	       job->dilation_y == 1 && stride == job->stride_y && stride <= 2 && job->left <= 1 &&
	       job->top <= 1 && job->in_height >= 2 && job->width >= TILE_NEIGHBOURS &&
	       (job->width - 1) * stride + 2 <= job->in_width + job->left &&
	       (job->height - 1) * stride + 2 <= job->in_height + job->top;
}

static void tile_depthwise_row(const struct nn_depthwise *job, size_t y)
{
	struct tile_taps down = tile_clip(y * job->stride_y, job->top, 3, 1, job->in_height);
	size_t from = y * job->stride_y + down.first - job->top;
	struct tile_row row = {
		.in = job->in + from * job->in_width * job->in_pitch,
		.weights = job->weights + down.first * 3 * job->weight_pitch,
		.channels = job->channels,
		.in_pitch = job->in_pitch,
		.row_pitch = job->in_width * job->in_pitch,
		.weight_pitch = job->weight_pitch,
		.width = job->width,
		.left = job->left,
		.right = (job->width - 1) * job->stride_x + 3 > job->in_width + job->left,
		.epilogue = job->epilogue,
	};
	bool all = down.end - down.first == 3;

	nn_epilogue_skip(&row.epilogue, y * job->width);
	if (job->stride_x == 1 && all)
		tile_filter(row, 1, 3);
	else if (job->stride_x == 1)
		tile_filter(row, 1, 2);
	else if (all)
		tile_filter(row, 2, 3);
	else
		tile_filter(row, 2, 2);
}

static inline void tile_depthwise(const struct nn_depthwise *job)
{
	bool nhwc = tile_is_usual(job);

	for (unsigned y = 0; y < job->height; y++) {
		if (nhwc)
			tile_depthwise_row(job, y);
		else
			for (unsigned x = 0; x < job->width; x++)
				tile_depthwise_one(job, x, y);
	}
}

#include "rows_tile.h"
#include "winograd_tile.h"

/* The functions of a kernel in float32. */
#define TILE_KERNEL                                                                                \
	.pack = nn_pack_groups, .matmul = tile_matmul, .depthwise = tile_depthwise,                \
	.winograd_in = winograd_in, .winograd_out = winograd_out, .read = lanes_read,              \
	.softmax = lanes_softmax_row, .standardise = lanes_standardise_row, .gelu = lanes_gelu_row
