/* How layers run: as a filter for each channel, or as a matrix product of gathered pixels. */
#include "layer.h"

/* Gathered pixels that stay in the nearest cache, bytes; and what fills the kernels' tiles, pixels.
 */
#define PATCHES_BYTES 32768
#define MIN_PATCHES   24
/* Below this many products for a sum, rounding to 16 bits costs more than it saves. */
#define MIN_PAIRS 32
/* Integers cost more for each input and each result. In longer sums, their steps are too coarse. */
#define INT16_MIN_CHANNELS 48
#define INT16_MIN_WEIGHTS  3000
#define INT16_MAX_DEPTH    65536
/* Narrow layers come first, where trained maps have offsets that leave little of eight bits. */
#define BF16_MIN_INPUTS 65

/* The inputs of one pixel that may reach over an edge. from has the rows, NULL for those outside.
 */
static void convolve_gather_edge(const struct layer *layer, const struct nn_tensor *in,
				 const float *const *from, size_t left, float *to)
{
	size_t channels = in->dim[1], pitch = layer_pitch(in);

	for (unsigned ty = 0; ty < layer->window.taps[0]; ty++) {
		for (unsigned tx = 0; tx < layer->window.taps[1]; tx++, to += channels) {
			size_t column = left + tx * layer->window.dilation[1];

			/* What lies before the first column has wrapped round. */
			if (from[ty] && column < in->dim[3])
				layer_copy(to, from[ty] + column * pitch, channels);
			else
				memset(to, 0, channels * sizeof(float));
		}
	}
}

/* The inputs of a row of the result, pixel by pixel, of each one row of the filter after another.
 */
static void convolve_gather(const struct nn_step *step, const struct layer_band *band, size_t y,
			    float *to)
{
	const struct layer *layer = step->how;
	const struct nn_tensor *in = step->in;
	const struct nn_window *window = &layer->window;
	size_t pitch = layer_pitch(in), n = window->taps[1] * in->dim[1];
	/* Taps side by side are copied as one. */
	bool together = pitch == in->dim[1] && window->dilation[1] == 1;
	const float *from[MAX_TAPS];
	bool inside = true;

	for (unsigned ty = 0; ty < window->taps[0]; ty++) {
		size_t row = y * window->stride[0] + ty * window->dilation[0] - window->before[0];

		from[ty] = layer_row(step, band, row);
		inside = inside && from[ty];
	}
	for (size_t x = 0; x < step->out->dim[3]; x++, to += n * window->taps[0]) {
		size_t left = x * window->stride[1] - window->before[1];

		if (!together || !inside || left >= in->dim[3] ||
		    left + window->taps[1] > in->dim[3]) {
			convolve_gather_edge(layer, in, from, left, to);
			continue;
		}
		for (unsigned ty = 0; ty < window->taps[0]; ty++)
			layer_copy(to + ty * n, from[ty] + left * pitch, n);
	}
}

static void convolve_multiply(const struct nn *net, const struct nn_step *step,
			      const struct layer_band *band)
{
	const struct layer *layer = step->how;
	struct nn_matmul job = layer_job(net, step, band);
	const size_t width = layer_width(step->out);

	if (!layer->rows) {
		layer->kernel->matmul(&job);
		return;
	}
	job.in = net->patches;
	job.in_pitch = job.k;
	for (size_t y = band->first; y < band->end; y += layer->rows) {
		size_t rows = band->end - y < layer->rows ? band->end - y : layer->rows;

		job.m = rows * width;
		for (size_t i = 0; i < rows; i++)
			convolve_gather(step, band, y + i, net->patches + i * width * job.k);
		layer->kernel->matmul(&job);
		nn_finish_skip(&job.finish, job.m);
	}
}

static void convolve_filter(const struct nn *net, const struct nn_step *step,
			    const struct layer_band *band)
{
	const struct layer *layer = step->how;
	const struct nn_tensor *in = step->in, *out = step->out;
	const struct layer_rows rows = layer_needs(step, band);
	struct nn_depthwise job = {
		.in = layer_row(step, band, rows.first),
		.in_pitch = layer_pitch(in),
		.weights = (const void *)(net->weights.start + layer->offset),
		.weight_pitch = nn_fill(layer->channels),
		.in_width = (unsigned)layer_width(in),
		.in_height = (unsigned)(rows.end - rows.first),
		.width = (unsigned)layer_width(out),
		.height = (unsigned)(band->end - band->first),
		.channels = (unsigned)layer->channels,
		.taps_x = layer->window.taps[1],
		.taps_y = layer->window.taps[0],
		.stride_x = layer->window.stride[1],
		.stride_y = layer->window.stride[0],
		.dilation_x = layer->window.dilation[1],
		.dilation_y = layer->window.dilation[0],
		.left = layer->window.before[1],
		.top = (unsigned)(rows.first + layer->window.before[0] -
				  band->first * layer->window.stride[0]),
		.finish = layer_finish(step, band->first, band->out),
	};

	layer->kernel->depthwise(&job);
}

void convolve_band(const struct nn *net, const struct nn_step *step, const struct layer_band *band)
{
	const struct layer *layer = step->how;

	if (layer->depthwise)
		convolve_filter(net, step, band);
	else if (layer->runs)
		framed_run(net, step, band);
	else
		convolve_multiply(net, step, band);
}

void convolve_run(const struct nn *net, const struct nn_step *step)
{
	const struct layer *layer = step->how;

	if (layer->tile)
		winograd_run(net, step);
	else if (!layer->chained)
		chain_run(net, step);
}

/* Whether the input's pixels are what is multiplied, one after another. */
static bool convolve_is_direct(const struct layer *layer)
{
	return layer_taps(layer) == 1 && layer->window.stride[0] == 1 &&
	       layer->window.stride[1] == 1 && !layer->window.before[0] && !layer->window.before[1];
}

static bool convolve_gains(const struct nn_kernel *dense, size_t k, size_t channels)
{
	return k >= MIN_PAIRS &&
	       (!dense->scaled || (k <= INT16_MAX_DEPTH && channels >= INT16_MIN_CHANNELS &&
				   k * channels >= INT16_MIN_WEIGHTS));
}

int convolve_plan(struct nn *net, const struct nn_step *step)
{
	struct layer *layer = step->how;
	const struct nn_kernel *dense = net->dense;
	size_t k = layer->inputs * layer_taps(layer), width = layer_width(step->out);
	size_t pixels = width * layer_height(step->out);

	if (layer->depthwise)
		return 0;
	if (dense == net->kernel->bf16 && layer->inputs < BF16_MIN_INPUTS)
		dense = nn_kernel_for(net->kernel, NN_INT16);
	if (convolve_gains(dense, k, nn_fill(layer->channels)))
		layer->kernel = dense;
	if (framed_suits(step))
		return framed_plan(net, step);
	layer->tile = winograd_choose(step);
	if (layer->tile) {
		layer->zeros = nn_alloc(&net->space, layer_widest(layer) * sizeof(float));
		if (!layer->zeros)
			return BM_ENOMEM;
		pixels = winograd_block(layer);
		nn_reserve(&net->patches_len, winograd_room(layer));
	} else if (!convolve_is_direct(layer)) {
		layer->rows = PATCHES_BYTES / (width * k * sizeof(float)) + MIN_PATCHES / width + 1;
		if (layer->rows > layer_height(step->out))
			layer->rows = layer_height(step->out);
		pixels = layer->rows * width;
		nn_reserve(&net->patches_len, pixels * k + NN_LANES);
	}
	if (layer->kernel->pairs)
		nn_reserve(&net->scratch_len, pixels * (layer_depth(layer) + 1) + NN_LANES);
	return 0;
}
