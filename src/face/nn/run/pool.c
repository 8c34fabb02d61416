/* Max pooling. Average pooling is a depthwise layer. */
#include <math.h>

#include "steps.h"

/* The largest of each channel under the window, from one pixel of the result. */
static void pool_pixel(const struct nn_window *window, const struct nn_tensor *in, size_t y,
		       size_t x, float *out)
{
	size_t n = in->dim[1];

	for (size_t c = 0; c < n; c++)
		out[c] = -INFINITY;
	for (unsigned tap = 0; tap < window->taps[0] * window->taps[1]; tap++) {
		/* A negative row or column has wrapped to a large unsigned number. */
		size_t row = y * window->stride[0] + tap / window->taps[1] * window->dilation[0] -
			     window->before[0];
		size_t column = x * window->stride[1] +
				tap % window->taps[1] * window->dilation[1] - window->before[1];
		const float *from;

		if (row >= in->dim[2] || column >= in->dim[3])
			continue;
		from = in->data + row * in->stride[2] + column * in->stride[3];
		for (size_t c = 0; c < n; c++)
			out[c] = out[c] < from[c] ? from[c] : out[c];
	}
}

void pool_run(const struct nn *net, const struct nn_step *step)
{
	const struct nn_tensor *out = step->out;

	(void)net;
	for (size_t y = 0; y < out->dim[2]; y++)
		for (size_t x = 0; x < out->dim[3]; x++)
			pool_pixel(step->params, step->in, y, x,
				   out->data + y * out->stride[2] + x * out->stride[3]);
}
