/* Builds the product of two computed tensors, as in attention. */
#include "build.h"

static bool matmul_fits(const struct nn_tensor *a, const struct nn_tensor *b)
{
	return !a->ints && a->rank >= 2 && a->rank == b->rank &&
	       a->dim[a->rank - 1] == b->dim[a->rank - 2] &&
	       !memcmp(a->dim, b->dim, (a->rank - 2) * sizeof(*a->dim));
}

int build_product(struct build *build, struct build_node *node)
{
	struct nn_tensor *in = node->in[0], *in2 = node->in[1];
	const unsigned last = in->rank - 1;
	size_t dim[NN_MAX_RANK];
	float *zeros;
	int error;

	if (!matmul_fits(in, in2))
		return build_refuse(build, node, "is of shapes that do not fit");
	memcpy(dim, in->dim, sizeof(dim));
	dim[last] = in2->dim[last];
	zeros = nn_alloc(&build->net->space, nn_pad_to_lanes(dim[last]) * sizeof(float));
	error = zeros ? build_add_work(build, nn_count(in) * dim[last]) : BM_ENOMEM;
	if (!error && in->stride[last] != 1)
		error = build_as_rows(build, in, &in);
	if (!error)
		error = build_rows(build, in->rank, dim, &node->out);
	if (error)
		return error;
	nn_reserve(&build->net->im2col_len, nn_pad_to_lanes(dim[last]) * in->dim[last]);
	return build_step(build, product_run, in, in2, node->out, zeros);
}
