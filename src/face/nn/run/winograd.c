/*
 * 3x3 convolutions by Winograd's minimal filtering. The result is cut into tiles of 2x2 or 4x4
 * pixels. A tile's inputs are transformed to 16 or 36 points, each point is multiplied by a matrix
 * of its own, and the products are transformed back. That needs 2.25 or 4 times fewer
 * multiplications, and 1.8 or 4 times the memory for weights.
 */
#include "layer.h"

/* Below these, the transforms cost more than they save. */
#define WINOGRAD_MIN_CHANNELS 64
#define WINOGRAD_MIN_SIDE     6
/* With fewer pixels, the weights of large tiles are used faster than memory delivers them. */
#define WINOGRAD_LARGE_PIXELS 400
/* Tiles that are computed together: their points should stay in the cache, weights be reused. */
#define WINOGRAD_SMALL_TILES 54
#define WINOGRAD_LARGE_TILES 30

unsigned winograd_choose(const struct nn_step *step)
{
	const struct layer *layer = step->params;
	const struct nn_window *window = &layer->window;
	size_t pixels;

	for (unsigned i = 0; i < 2; i++) {
		if (window->taps[i] != 3 || window->stride[i] != 1 || window->dilation[i] != 1 ||
		    step->out->dim[2 + i] < WINOGRAD_MIN_SIDE)
			return 0;
	}
	if (layer->inputs < WINOGRAD_MIN_CHANNELS || layer->channels < WINOGRAD_MIN_CHANNELS)
		return 0;
	/* Large tiles amplify rounding errors too much for bfloat16. */
	if (layer->kernel->precision == NN_BF16)
		return 2;
	/* In pairs, weights are half the bytes, and 14 by 14 pixels are enough. */
	pixels = step->out->dim[2] * step->out->dim[3] *
		 (layer->kernel->precision == NN_INT16 ? 3 : 1);
	return pixels < WINOGRAD_LARGE_PIXELS ? 2 : 4;
}

size_t winograd_block(const struct layer *layer)
{
	return layer->tile == 2 ? WINOGRAD_SMALL_TILES : WINOGRAD_LARGE_TILES;
}

/* Floats for one point of n tiles: an odd number of cache lines spreads points over the sets. */
static size_t winograd_point_pitch(const struct layer *layer, size_t n)
{
	return n * layer_widest(layer) | NN_LANES;
}

/* The products of a point replace the inputs of the point before, which are still in the cache. */
size_t winograd_room(const struct layer *layer)
{
	return (layer_matrices(layer) + 1) * winograd_point_pitch(layer, winograd_block(layer));
}

/* Three taps as size + 2 points. */
static inline void winograd_weights_line(double a, double b, double c, unsigned size, double *out)
{
	if (size == 2) {
		out[0] = a;
		out[1] = (a + b + c) / 2;
		out[2] = (a - b + c) / 2;
	} else {
		out[0] = a / 4;
		out[1] = (a + b + c) / -6;
		out[2] = (a - b + c) / -6;
		out[3] = (a + 2 * b + 4 * c) / 24;
		out[4] = (a - 2 * b + 4 * c) / 24;
	}
	out[size + 1] = c;
}

void winograd_weights(const struct layer *layer, const float *taps, size_t point_pitch,
		      float *points)
{
	const size_t k = layer->inputs, side = layer->tile + 2;
	double columns[3][NN_MAX_SIDE] = {{0}}, row[NN_MAX_SIDE] = {0};

	for (size_t i = 0; i < k; i++) {
		for (size_t x = 0; x < 3; x++)
			winograd_weights_line(taps[x * k + i], taps[(3 + x) * k + i],
					      taps[(6 + x) * k + i], layer->tile, columns[x]);
		for (size_t y = 0; y < side; y++) {
			winograd_weights_line(columns[0][y], columns[1][y], columns[2][y],
					      layer->tile, row);
			for (size_t x = 0; x < side; x++)
				points[(y * side + x) * point_pitch + i] = (float)row[x];
		}
	}
}

static size_t winograd_tiles(const struct layer *layer, size_t pixels)
{
	return (pixels + layer->tile - 1) / layer->tile;
}

/* Lists the numbers of a square's pixels. A row or column before the first wraps round. */
static void winograd_square(const struct nn_tensor *picture, size_t top, size_t left, size_t side,
			    size_t *pixels)
{
	const size_t height = picture->dim[2], width = picture->dim[3];

	for (size_t y = top; y != top + side; y++)
		for (size_t x = left; x != left + side; x++)
			*pixels++ = y < height && x < width ? y * width + x : NN_OUTSIDE;
}

/* This and the next two work on n tiles, from the first on. */
static void winograd_gather(const struct nn *net, const struct nn_step *step, size_t first,
			    size_t n)
{
	const struct layer *layer = step->params;
	const size_t across = winograd_tiles(layer, step->out->dim[3]), size = layer->tile;
	const size_t pitch = winograd_point_pitch(layer, n), in_pitch = layer_pitch(step->in);
	struct nn_winograd tile = {layer->tile, nn_pad_to_lanes(layer->inputs), net->im2col + pitch,
				   pitch};
	size_t pixels[NN_MAX_SIDE * NN_MAX_SIDE] = {0};
	const float *from[NN_MAX_SIDE * NN_MAX_SIDE];

	for (size_t t = first; t < first + n; t++, tile.points += tile.channels) {
		winograd_square(step->in, t / across * size - layer->window.before[0],
				t % across * size - layer->window.before[1], size + 2, pixels);
		for (size_t i = 0; i < layer_matrices(layer); i++)
			from[i] = pixels[i] == NN_OUTSIDE ? layer->zeros
							  : step->in->data + pixels[i] * in_pitch;
		net->kernel->winograd_in(&tile, from);
	}
}

static void winograd_multiply(const struct nn *net, const struct layer *layer, size_t n)
{
	const size_t pitch = winograd_point_pitch(layer, n);
	struct nn_matmul job = {
		.in_pitch = nn_pad_to_lanes(layer->inputs),
		.m = n,
		.k = layer->inputs,
		.n = layer->channels,
		.scratch = net->scratch,
		.epilogue = {.bias = layer->zeros, .out_pitch = nn_pad_to_lanes(layer->channels)},
	};

	for (size_t point = 0; point < layer_matrices(layer); point++) {
		job.in = net->im2col + (point + 1) * pitch;
		job.weights =
			net->weights.start + layer->offset + point * layer_matrix_bytes(layer);
		job.epilogue.out = net->im2col + point * pitch;
		layer->kernel->matmul(&job);
	}
}

static void winograd_scatter(const struct nn *net, const struct nn_step *step, size_t first,
			     size_t n)
{
	const struct layer *layer = step->params;
	const size_t across = winograd_tiles(layer, step->out->dim[3]), size = layer->tile;
	const struct nn_epilogue epilogue = layer_epilogue(step, 0, step->out->data);
	struct nn_winograd tile = {layer->tile, nn_pad_to_lanes(layer->channels), net->im2col,
				   winograd_point_pitch(layer, n)};
	size_t pixels[NN_MAX_SIDE * NN_MAX_SIDE];

	for (size_t t = first; t < first + n; t++, tile.points += tile.channels) {
		winograd_square(step->out, t / across * size, t % across * size, size, pixels);
		net->kernel->winograd_out(&tile, pixels, &epilogue);
	}
}

void winograd_run(const struct nn *net, const struct nn_step *step)
{
	const struct layer *layer = step->params;
	size_t all =
		winograd_tiles(layer, step->out->dim[2]) * winograd_tiles(layer, step->out->dim[3]);
	size_t blocks = (all + winograd_block(layer) - 1) / winograd_block(layer);

	for (size_t first = 0; blocks; blocks--) {
		size_t n = (all - first) / blocks;

		winograd_gather(net, step, first, n);
		winograd_multiply(net, layer, n);
		winograd_scatter(net, step, first, n);
		first += n;
	}
}
