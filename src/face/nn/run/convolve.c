/* Runs layers: depthwise, or as a matrix product after im2col. */
#include "base/priority.h"
#include "layer.h"

/* The inputs of one pixel that may reach over an edge. from has the rows, NULL for those outside.
 */
static void convolve_im2col_edge(const struct layer *layer, const struct nn_tensor *in,
				 const float *const *from, size_t left, float *to)
{
	size_t channels = in->dim[1], pitch = layer_pitch(in);

	for (unsigned ty = 0; ty < layer->window.taps[0]; ty++) {
		for (unsigned tx = 0; tx < layer->window.taps[1]; tx++, to += channels) {
			size_t column = left + tx * layer->window.dilation[1];

			/* A negative column has wrapped to a large unsigned number. */
			if (from[ty] && column < in->dim[3])
				layer_copy(to, from[ty] + column * pitch, channels);
			else
				memset(to, 0, channels * sizeof(float));
		}
	}
}

/* The inputs of a row of the result, pixel by pixel, of each one row of the filter after another.
 */
static void convolve_im2col(const struct nn_step *step, const struct layer_band *band, size_t y,
			    float *to)
{
	const struct layer *layer = step->params;
	const struct nn_tensor *in = step->in;
	const struct nn_window *window = &layer->window;
	size_t pitch = layer_pitch(in), n = window->taps[1] * in->dim[1];
	/* Adjacent taps are copied together. */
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
			convolve_im2col_edge(layer, in, from, left, to);
			continue;
		}
		for (unsigned ty = 0; ty < window->taps[0]; ty++)
			layer_copy(to + ty * n, from[ty] + left * pitch, n);
	}
}

static void convolve_multiply(const struct nn *net, const struct nn_step *step,
			      const struct layer_band *band)
{
	const struct layer *layer = step->params;
	struct nn_matmul job = layer_job(net, step, band);
	const size_t width = layer_width(step->out);

	if (!layer->rows) {
		layer->kernel->matmul(&job);
		return;
	}
	job.in = net->im2col;
	job.in_pitch = job.k;
	for (size_t y = band->first; y < band->end; y += layer->rows) {
		size_t rows = band->end - y < layer->rows ? band->end - y : layer->rows;

		job.m = rows * width;
		for (size_t i = 0; i < rows; i++)
			convolve_im2col(step, band, y + i, net->im2col + i * width * job.k);
		layer->kernel->matmul(&job);
		nn_epilogue_skip(&job.epilogue, job.m);
	}
}

static void convolve_filter(const struct nn *net, const struct nn_step *step,
			    const struct layer_band *band)
{
	const struct layer *layer = step->params;
	const struct nn_tensor *in = step->in, *out = step->out;
	const struct layer_rows rows = layer_needs(step, band);
	struct nn_depthwise job = {
		.in = layer_row(step, band, rows.first),
		.in_pitch = layer_pitch(in),
		.weights = (const void *)(net->weights.start + layer->offset),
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
		.epilogue = layer_epilogue(step, band->first, band->out),
	};

	layer->kernel->depthwise(&job);
}

static void convolve_band(const struct nn *net, const struct nn_step *step,
			  const struct layer_band *band)
{
	const struct layer *layer = step->params;

	if (layer->depthwise)
		convolve_filter(net, step, band);
	else if (layer->runs)
		conv_direct_run(net, step, band);
	else
		convolve_multiply(net, step, band);
}

/*
 * Depth-first tiling: the first feature maps of a network do not fit the cache. If only the next
 * layer reads such a map, the two layers form a chain. The second layer holds a few rows of the
 * map, and has the first one compute more rows as it moves down.
 */
static void chain_compute(const struct nn *net, const struct nn_step *step, struct layer_rows rows,
			  float *out, struct layer_rows *held);

/* Rows that are held already move up, and the source computes the others. */
static void chain_slide(const struct nn *net, const struct nn_step *step, struct layer_rows needed,
			struct layer_rows *held)
{
	const struct layer *layer = step->params;
	const size_t pitch = layer_row_pitch(step->in);
	const size_t kept = held->end > needed.first ? held->end - needed.first : 0;
	float *rows = step->in->data;

	if (kept)
		memmove(rows, rows + (needed.first - held->first) * pitch,
			kept * pitch * sizeof(float));
	*held = needed;
	needed.first += kept;
	chain_compute(net, layer->source, needed, rows + kept * pitch, held + 1);
}

/* held has the rows of this layer's input, then those of its source's, and so on. */
static void chain_compute(const struct nn *net, const struct nn_step *step, struct layer_rows rows,
			  float *out, struct layer_rows *held)
{
	const struct layer *layer = step->params;
	struct layer_band band = {.end = rows.first, .in = step->in->data};

	while (band.end < rows.end) {
		band.first = band.end;
		band.end = rows.end;
		band.out = out + (band.first - rows.first) * layer_row_pitch(step->out);
		if (layer->source) {
			if (band.end > band.first + layer->band)
				band.end = band.first + layer->band;
			chain_slide(net, step, layer_needs(step, &band), held);
			band.in_first = held->first;
			priority_poll();
		}
		convolve_band(net, step, &band);
	}
}

static void chain_run(const struct nn *net, const struct nn_step *step)
{
	struct layer_rows held[CHAIN_MAX_LAYERS] = {0};

	chain_compute(net, step, (struct layer_rows){0, layer_height(step->out)}, step->out->data,
		      held);
}

void convolve_run(const struct nn *net, const struct nn_step *step)
{
	const struct layer *layer = step->params;

	if (layer->tile)
		winograd_run(net, step);
	else if (!layer->chained)
		chain_run(net, step);
}
