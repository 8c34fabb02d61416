/*
 * Products of two computed tensors, as in attention. The second is packed like weights while the
 * network runs. They are always in float32: a softmax amplifies the errors of its input.
 */
#include "build.h"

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

static void product_run(const struct nn *net, const struct nn_step *step)
{
	const struct nn_tensor *in = step->in, *with = step->with, *out = step->out;
	const unsigned rows = in->rank - 2, columns = in->rank - 1;
	const size_t matrices = nn_count(in) / in->dim[rows] / in->dim[columns];
	struct nn_matmul job = {
		.in_pitch = in->stride[rows],
		.weights = net->patches,
		.m = in->dim[rows],
		.k = in->dim[columns],
		.n = out->dim[columns],
		.finish = {.bias = step->how, .out_pitch = out->stride[rows]},
	};

	for (size_t i = 0; i < matrices; i++) {
		product_pack(with, nn_part(with, rows, i), net->patches);
		job.in = nn_part(in, rows, i);
		job.finish.out = nn_part(out, rows, i);
		net->kernel->matmul(&job);
	}
}

static bool product_fits(const struct nn_tensor *a, const struct nn_tensor *b)
{
	return !a->ints && a->rank >= 2 && a->rank == b->rank &&
	       a->dim[a->rank - 1] == b->dim[a->rank - 2] &&
	       !memcmp(a->dim, b->dim, (a->rank - 2) * sizeof(*a->dim));
}

int build_product(struct build *build, struct build_node *node)
{
	struct nn_tensor *in = node->in[0], *with = node->in[1];
	const unsigned last = in->rank - 1;
	size_t dim[NN_MAX_RANK];
	float *zeros;
	int error;

	if (!product_fits(in, with))
		return build_refuse(build, node, "is of shapes that do not fit");
	memcpy(dim, in->dim, sizeof(dim));
	dim[last] = with->dim[last];
	zeros = nn_alloc(&build->net->space, nn_fill(dim[last]) * sizeof(float));
	error = zeros ? build_add_work(build, nn_count(in) * dim[last]) : BM_ENOMEM;
	if (!error && in->stride[last] != 1)
		error = build_as_rows(build, in, &in);
	if (!error)
		error = build_rows(build, in->rank, dim, &node->out);
	if (error)
		return error;
	nn_reserve(&build->net->patches_len, nn_fill(dim[last]) * in->dim[last]);
	return build_step(build, product_run, in, with, node->out, zeros);
}
