/* Operators that work on whole rows: softmax, normalisation, GELU, and reductions along an axis. */
#include "build.h"

static bool rows_is_last_axis(const struct build_node *node, int64_t missing)
{
	int64_t axis = build_int(node, "axis", missing);

	return axis == -1 || axis == (int64_t)node->in[0]->rank - 1;
}

int build_softmax(struct build *build, struct build_node *node)
{
	float factor;
	struct nn_tensor *in = pattern_scaled(node->in[0], &factor);

	if (!rows_is_last_axis(node, build->graph.version < 13 ? 1 : -1))
		return build_refuse(build, node, "is not along the last dimension");
	if (build_is_list(in) && in->dim[2] == 2)
		return build_by_list(build, node, in, build->net->kernel->softmax_pairs, factor);
	return build_by_rows(build, node, in, build->net->kernel->softmax, factor);
}

int build_gelu(struct build *build, struct build_node *node)
{
	const struct onnx_attribute *approximate = onnx_find_attribute(node->onnx, "approximate");

	if (approximate && !onnx_is(approximate->s, "none"))
		return build_refuse(build, node, "is an approximation that is not built in");
	return build_by_rows(build, node, node->in[0], build->net->kernel->gelu, 0);
}

/* Applies an operator to the node's result so far and one of its inputs, if it has that. */
static int rows_then(struct build *build, struct build_node *node, build_operator *apply,
		     unsigned input)
{
	struct nn_tensor *in[] = {node->out, input < node->n ? node->in[input] : NULL};
	struct build_node next = {.onnx = node->onnx,
				  .n = 2,
				  .in = in,
				  .sole_reader = (bool[]){true, false},
				  .out = node->out};
	int error = in[1] ? apply(build, &next) : 0;

	node->out = next.out;
	return error;
}

int build_layer_normalization(struct build *build, struct build_node *node)
{
	int error;

	if (!rows_is_last_axis(node, -1) || build_int(node, "stash_type", ONNX_FLOAT) != ONNX_FLOAT)
		return build_refuse(build, node, "is not along the last dimension, in float");
	error = build_by_rows(build, node, node->in[0], build->net->kernel->standardise,
			      build_float(node, "epsilon", 1e-5f));
	if (!error)
		error = rows_then(build, node, build_mul, 1);
	return error ? error : rows_then(build, node, build_add, 2);
}

/* Replaces the node's result by a view in which an axis has changed places with the last one. */
static int rows_swap(struct build *build, struct build_node *node, unsigned axis)
{
	const struct nn_tensor *in = node->out;
	const unsigned last = in->rank - 1;
	int error = build_view(build, in, &node->out);

	if (error)
		return error;
	node->out->dim[axis] = in->dim[last];
	node->out->stride[axis] = in->stride[last];
	node->out->dim[last] = in->dim[axis];
	node->out->stride[last] = in->stride[axis];
	return 0;
}

static int rows_reduce_axis(struct build *build, struct build_node *node, nn_row_function *function,
			    unsigned axis)
{
	int error = rows_swap(build, node, axis);

	if (!error)
		error = build_rowwise(build, node, node->out, (struct rowwise){function, 0}, 1);
	return error ? error : rows_swap(build, node, axis);
}

/* One axis after another: a mean of means is the mean, and likewise for lengths. */
static int rows_reduce(struct build *build, struct build_node *node, nn_row_function *function)
{
	struct nn_tensor *in = node->in[0];
	const bool keeps = build_int(node, "keepdims", 1);
	bool named[NN_MAX_RANK + 1] = {false};
	size_t n;
	int error = build_axes(build, node, in->rank, named, &n);

	if (error)
		return error;
	if (nn_is_constant(in) || in->rank < 2 || !n)
		return build_refuse(build, node, "is not along named axes of computed rows");
	node->out = in;
	for (unsigned axis = in->rank; !error && axis-- > 0;)
		if (named[axis])
			error = rows_reduce_axis(build, node, function, axis);
	for (unsigned axis = in->rank; !error && !keeps && axis-- > 0;)
		if (named[axis])
			nn_drop_axis(node->out, axis);
	if (!error && function == rowwise_mean && keeps && n == 1 && named[in->rank - 1])
		node->out->origin = (struct nn_origin){NN_ROW_MEAN, {in, in}};
	return error;
}

int build_reduce_mean(struct build *build, struct build_node *node)
{
	return rows_reduce(build, node, rowwise_mean);
}

int build_reduce_l2(struct build *build, struct build_node *node)
{
	return rows_reduce(build, node, rowwise_length);
}
