/*
 * Direct convolution, for dense layers with so few channels that im2col would take as long as the
 * products. Rows of the input are copied once into a zero-padded frame, and the kernel reads each
 * tap from there.
 */
#include "layer.h"

/* All weights run past each row of the result: they should be in the cache, and the row long. */
#define CONV_DIRECT_MAX_WEIGHTS 16384
#define CONV_DIRECT_MIN_WIDTH   10
/* Floats of the frame, beyond those that one row of the result needs. */
#define CONV_DIRECT_BAND 4096

/* Floats from one row of the frame to the next. */
static size_t conv_direct_pitch(const struct nn_step *step)
{
	const struct layer *layer = step->params;

	return layer_reach(layer, 1, step->out->dim[3]) * layer->inputs;
}

/* Adjacent taps are one run. */
static size_t conv_direct_runs_across(const struct layer *layer)
{
	return layer->window.dilation[1] == 1 ? 1 : layer->window.taps[1];
}

bool conv_direct_suits(const struct nn_step *step)
{
	const struct layer *layer = step->params;

	return layer->kernel->precision == NN_F32 && layer_taps(layer) > 1 &&
	       layer_depth(layer) * nn_pad_to_lanes(layer->channels) <= CONV_DIRECT_MAX_WEIGHTS &&
	       step->out->dim[3] >= CONV_DIRECT_MIN_WIDTH;
}

int conv_direct_plan(struct nn *net, const struct nn_step *step)
{
	struct layer *layer = step->params;
	const struct nn_window *window = &layer->window;
	const size_t pitch = conv_direct_pitch(step), across = conv_direct_runs_across(layer);

	layer->runs = nn_alloc(&net->space, window->taps[0] * across * sizeof(*layer->runs));
	if (!layer->runs)
		return BM_ENOMEM;
	for (size_t i = 0; i < window->taps[0] * across; i++)
		layer->runs[i] = i / across * window->dilation[0] * pitch +
				 i % across * window->dilation[1] * layer->inputs;
	layer->rows = CONV_DIRECT_BAND / (pitch * window->stride[0]) + 1;
	nn_reserve(&net->im2col_len, layer_reach(layer, 0, layer->rows) * pitch + NN_LANES);
	return 0;
}

/* Fills one row of the frame from row y of the input, which may be outside the picture. */
static void conv_direct_copy(const struct nn *net, const struct nn_step *step,
			     const struct layer_band *band, size_t y, float *to)
{
	const float *from = layer_row(step, band, y);
	const struct layer *layer = step->params;
	const struct nn_tensor *in = step->in;
	const size_t k = layer->inputs, len = conv_direct_pitch(step), pitch = layer_pitch(in);
	const size_t left = layer->window.before[1], room = len / k - left;
	const size_t n = room < in->dim[3] ? room : in->dim[3];

	if (!from) {
		memset(to, 0, len * sizeof(float));
		return;
	}
	memset(to, 0, left * k * sizeof(float));
	to += left * k;
	if (step == net->reader)
		nn_read_row(net, y, n * k, to);
	else if (pitch == k)
		memcpy(to, from, n * k * sizeof(float));
	else
		for (size_t x = 0; x < n; x++)
			layer_copy(to + x * k, from + x * pitch, k);
	memset(to + n * k, 0, (room - n) * k * sizeof(float));
}

void conv_direct_run(const struct nn *net, const struct nn_step *step,
		     const struct layer_band *band)
{
	const struct layer *layer = step->params;
	const struct nn_window *window = &layer->window;
	const size_t pitch = conv_direct_pitch(step);
	struct nn_matmul job = layer_job(net, step, band);

	job.m = step->out->dim[3];
	job.in_pitch = window->stride[1] * layer->inputs;
	job.runs = layer->runs;
	job.n_runs = window->taps[0] * conv_direct_runs_across(layer);
	job.run_len = job.k / job.n_runs;
	for (size_t y = band->first; y < band->end; y += layer->rows) {
		const size_t rows = band->end - y < layer->rows ? band->end - y : layer->rows;

		for (size_t i = 0; i < layer_reach(layer, 0, rows); i++)
			conv_direct_copy(net, step, band,
					 y * window->stride[0] + i - window->before[0],
					 net->im2col + i * pitch);
		for (size_t i = 0; i < rows; i++) {
			job.in = net->im2col + i * window->stride[0] * pitch;
			layer->kernel->matmul(&job);
			nn_epilogue_skip(&job.epilogue, job.m);
		}
	}
}
