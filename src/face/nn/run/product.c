/*
 * Products of two computed tensors, as in attention. The second is packed like weights while the
 * network runs. They are always in float32: a softmax amplifies the errors of its input.
 */
#include <string.h>

#include "steps.h"

/* One matrix as nn_pack_groups lays it out. */
static void product_pack(const struct nn_tensor *tensor, const float *from, float *to)
{
	const size_t k = tensor->dim[tensor->rank - 2], down = tensor->stride[tensor->rank - 2];
	const size_t n = tensor->dim[tensor->rank - 1], across = tensor->stride[tensor->rank - 1];

	for (size_t first = 0; first < n; first += NN_LANES, to += k * NN_LANES) {
		if (across == 1 && first + NN_LANES <= n) {
			for (size_t i = 0; i < k; i++)
				memcpy(to + i * NN_LANES, from + i * down + first,
				       NN_LANES * sizeof(float));
			continue;
		}
		memset(to, 0, k * NN_LANES * sizeof(float));
		for (size_t c = first; c < n && c < first + NN_LANES; c++)
			for (size_t i = 0; i < k; i++)
				to[i * NN_LANES + c - first] = from[i * down + c * across];
	}
}

void product_run(const struct nn *net, const struct nn_step *step)
{
	const struct nn_tensor *in = step->in, *in2 = step->in2, *out = step->out;
	const unsigned rows = in->rank - 2, columns = in->rank - 1;
	const size_t matrices = nn_count(in) / in->dim[rows] / in->dim[columns];
	struct nn_matmul job = {
		.in_pitch = in->stride[rows],
		.weights = net->im2col,
		.m = in->dim[rows],
		.k = in->dim[columns],
		.n = out->dim[columns],
		.epilogue = {.bias = step->params, .out_pitch = out->stride[rows]},
	};

	for (size_t i = 0; i < matrices; i++) {
		product_pack(in2, nn_part(in2, rows, i), net->im2col);
		job.in = nn_part(in, rows, i);
		job.epilogue.out = nn_part(out, rows, i);
		net->kernel->matmul(&job);
	}
}
