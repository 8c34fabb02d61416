/* Builds the elementwise operators and max pooling. A layer fuses those that it can. */
#include "build.h"

#include <math.h>

/* Creates the node's result. It is laid out as rows if an input is. */
static int elements_result(struct build *build, struct build_node *node, unsigned rank,
			   const size_t *dim)
{
	for (unsigned i = 0; i < node->n; i++)
		if (node->in[i] && nn_has_matrices(node->in[i]) && node->in[i]->dim[3] > 1)
			return build_rows(build, rank, dim, &node->out);
	return build_tensor(build, rank, dim, &node->out);
}

static int build_of_one(struct build *build, struct build_node *node, enum elementwise_op op,
			float a, float b)
{
	struct nn_tensor *in = node->in[0];
	int error;

	if (in->ints)
		return build_refuse(build, node, "is of integers");
	error = elements_result(build, node, in->rank, in->dim);
	return error ? error : build_elementwise(build, op, a, b, in, in, node->out);
}

int build_sigmoid(struct build *build, struct build_node *node)
{
	return build_of_one(build, node, ELEMENTWISE_SIGMOID, 0, 0);
}

int build_exp(struct build *build, struct build_node *node)
{
	if (build_is_list(node->in[0]))
		return build_by_list(build, node, node->in[0], build->net->kernel->exp, 0);
	return build_of_one(build, node, ELEMENTWISE_EXP, 0, 0);
}

int build_tanh(struct build *build, struct build_node *node)
{
	return build_of_one(build, node, ELEMENTWISE_TANH, 0, 0);
}

/* A function of one tensor that may be part of a pattern. */
static int elements_with_origin(struct build *build, struct build_node *node,
				enum elementwise_op op, enum nn_operation operation)
{
	int error = build_of_one(build, node, op, 0, 0);

	if (!error)
		node->out->origin = (struct nn_origin){operation, {node->in[0], node->in[0]}};
	return error;
}

int build_erf(struct build *build, struct build_node *node)
{
	return elements_with_origin(build, node, ELEMENTWISE_ERF, NN_ERF);
}

int build_sqrt(struct build *build, struct build_node *node)
{
	return elements_with_origin(build, node, ELEMENTWISE_SQRT, NN_SQRT);
}

int build_hard_sigmoid(struct build *build, struct build_node *node)
{
	return build_of_one(build, node, ELEMENTWISE_HARD_SIGMOID, build_float(node, "alpha", 0.2f),
			    build_float(node, "beta", 0.5f));
}

int build_hard_swish(struct build *build, struct build_node *node)
{
	return build_of_one(build, node, ELEMENTWISE_HARD_SWISH, 1 / 6.0f, 0.5f);
}

/* A limit of a clip: an attribute in older files, an input in newer ones. */
static int read_limit(struct build *build, const struct build_node *node, const char *name,
		      unsigned input, float missing, float *out)
{
	const struct nn_tensor *limit = input < node->n ? node->in[input] : NULL;

	*out = build_float(node, name, missing);
	if (!limit)
		return 0;
	if (!limit->data || nn_count(limit) != 1)
		return build_refuse(build, node, "has limits that are not constant");
	*out = limit->data[0];
	return 0;
}

static int elements_clamp(struct build *build, struct build_node *node, float low, float high)
{
	return build_of_one(build, node, ELEMENTWISE_CLIP, low, high);
}

int build_relu(struct build *build, struct build_node *node)
{
	if (!build_suits_layer(node, 0, false))
		return elements_clamp(build, node, 0, INFINITY);
	return build_rectify(build, node, NULL, 0);
}

int build_clip(struct build *build, struct build_node *node)
{
	float low, high;
	int error = read_limit(build, node, "min", 1, -INFINITY, &low);

	if (!error)
		error = read_limit(build, node, "max", 2, INFINITY, &high);
	return error ? error : elements_clamp(build, node, low, high);
}

/* Finds the shape to which two tensors are broadcast. */
static int find_shape(struct build *build, const struct build_node *node, const struct nn_tensor *b,
		      unsigned *rank, size_t *dim)
{
	const struct nn_tensor *a = node->in[0];

	*rank = a->rank > b->rank ? a->rank : b->rank;
	for (unsigned i = 0; i < *rank; i++) {
		size_t one = i + a->rank < *rank ? 1 : a->dim[i + a->rank - *rank];
		size_t two = i + b->rank < *rank ? 1 : b->dim[i + b->rank - *rank];

		if (one != two && one != 1 && two != 1)
			return build_refuse(build, node, "is of shapes that do not fit");
		dim[i] = one == 1 ? two : one;
	}
	return 0;
}

int build_expand(struct build *build, struct build_node *node)
{
	const struct nn_tensor *shape = node->in[1];
	struct nn_tensor like = {0};
	size_t dim[NN_MAX_RANK];
	unsigned rank;
	int error;

	if (node->in[0]->ints || !shape->ints || nn_count(shape) > NN_MAX_RANK)
		return build_refuse(build, node, "is not of floats to a constant shape");
	for (; like.rank < nn_count(shape); like.rank++)
		like.dim[like.rank] = (size_t)shape->ints[like.rank];
	error = find_shape(build, node, &like, &rank, dim);
	if (!error)
		error = elements_result(build, node, rank, dim);
	return error ? error : build_copy(build, node->in[0], node->out);
}

static int build_of_two(struct build *build, struct build_node *node, enum elementwise_op op,
			enum nn_operation operation)
{
	size_t dim[NN_MAX_RANK];
	unsigned rank;
	int error;

	if (node->in[0]->ints || node->in[1]->ints)
		return build_of_integers(build, node, operation);
	error = find_shape(build, node, node->in[1], &rank, dim);
	if (!error)
		error = elements_result(build, node, rank, dim);
	if (error)
		return error;
	node->out->origin = (struct nn_origin){operation, {node->in[0], node->in[1]}};
	return build_elementwise(build, op, 0, 0, node->in[0], node->in[1], node->out);
}

/* Returns the index of the input whose channels the other one scales, or -1. */
static int find_scaled(struct build *build, const struct build_node *node, const float **values)
{
	for (unsigned i = 0; i < 2; i++) {
		if (!build_suits_layer(node, i, true))
			continue;
		*values = build_by_channel(build, node->in[!i], node->in[i]);
		if (*values)
			return (int)i;
	}
	return -1;
}

/* Fuses an operation of the picture with a scalar into the input step, if possible. */
static bool elements_fuse_into_input(struct build *build, struct build_node *node,
				     enum nn_operation operation)
{
	const struct nn_tensor *number = node->in[1];
	struct nn *net = build->net;
	float offset = net->input_offset, factor = net->input_factor;

	if (node->in[0] != net->input || !node->sole_reader[0] || !number->data ||
	    number->rank > net->input->rank || nn_count(number) != 1)
		return false;
	if (operation == NN_ADD || operation == NN_SUB)
		offset += (operation == NN_SUB ? *number->data : -*number->data) / factor;
	else
		factor = operation == NN_MUL ? factor * *number->data : factor / *number->data;
	if (!isfinite(offset) || !isnormal(factor))
		return false;
	net->input_offset = offset;
	net->input_factor = factor;
	node->out = net->input;
	return true;
}

int build_add(struct build *build, struct build_node *node)
{
	const float *summand;
	int scaled;

	if (elements_fuse_into_input(build, node, NN_ADD))
		return 0;
	scaled = find_scaled(build, node, &summand);
	if (scaled >= 0)
		return build_scale(build, node, (unsigned)scaled, NULL, summand);
	return build_residual(node) ? 0 : build_of_two(build, node, ELEMENTWISE_ADD, NN_ADD);
}

int build_mul(struct build *build, struct build_node *node)
{
	struct nn_tensor *x = pattern_gelu(node->in);
	const float *factor;
	int scaled;

	if (x)
		return build_by_rows(build, node, x, build->net->kernel->gelu, 0);
	if (elements_fuse_into_input(build, node, NN_MUL))
		return 0;
	scaled = find_scaled(build, node, &factor);
	if (scaled >= 0)
		return build_scale(build, node, (unsigned)scaled, factor, NULL);
	return build_of_two(build, node, ELEMENTWISE_MUL, NN_MUL);
}

int build_sub(struct build *build, struct build_node *node)
{
	if (elements_fuse_into_input(build, node, NN_SUB))
		return 0;
	return build_of_two(build, node, ELEMENTWISE_SUB, NN_SUB);
}

int build_div(struct build *build, struct build_node *node)
{
	float epsilon;
	struct nn_tensor *x = pattern_standardised(node->in[0], node->in[1], &epsilon);

	if (x)
		return build_by_rows(build, node, x, build->net->kernel->standardise, epsilon);
	if (elements_fuse_into_input(build, node, NN_DIV))
		return 0;
	return build_of_two(build, node, ELEMENTWISE_DIV, NN_DIV);
}

int build_pow(struct build *build, struct build_node *node)
{
	const struct nn_tensor *power = node->in[1];

	if (power->data && !power->rank && power->data[0] == 2)
		return elements_with_origin(build, node, ELEMENTWISE_MUL, NN_MUL);
	return build_of_two(build, node, ELEMENTWISE_POW, NN_OTHER);
}

int build_max_pool(struct build *build, struct build_node *node)
{
	struct nn_window *window = nn_alloc(&build->net->space, sizeof(*window));
	struct nn_tensor *in = node->in[0];
	size_t dim[4] = {1, in->dim[1]};
	int error;

	if (!window)
		return BM_ENOMEM;
	if (nn_is_constant(in) || in->rank != 4 || in->dim[0] != 1)
		return build_refuse(build, node, "is not of one picture");
	error = build_sizes(build, node, "kernel_shape", 2, UINT8_MAX, 0, window->taps);
	if (!error)
		error = build_window(build, node, window, dim);
	if (!error)
		error = build_as_nhwc(build, in, &in);
	if (!error)
		error = build_tensor(build, 4, dim, &node->out);
	return error ? error : build_step(build, pool_run, in, NULL, node->out, window);
}
