/*
 * Arithmetic on shapes, done while the network is built. Operands are short lists of integers, and
 * a list of one is broadcast. Truth values are the integers 0 and 1.
 */
#include "build.h"

/* Returns false if the result is not defined. */
static bool integers_apply(enum nn_operation operation, const int64_t x[3], int64_t *out)
{
	switch (operation) {
	case NN_ADD:
		return !__builtin_add_overflow(x[0], x[1], out);
	case NN_SUB:
		return !__builtin_sub_overflow(x[0], x[1], out);
	case NN_MUL:
		return !__builtin_mul_overflow(x[0], x[1], out);
	case NN_DIV:
		*out = x[1] > 0 ? x[0] / x[1] : 0;
		return x[1] > 0;
	case NN_EQUAL:
		*out = x[0] == x[1];
		return true;
	case NN_WHERE:
		*out = x[0] ? x[1] : x[2];
		return true;
	default:
		return false;
	}
}

static bool integers_is_list(const struct nn_tensor *tensor)
{
	return tensor->ints && tensor->rank <= 1 && nn_count(tensor) <= ONNX_MAX_INTS;
}

int build_of_integers(struct build *build, struct build_node *node, enum nn_operation operation)
{
	int64_t results[ONNX_MAX_INTS], x[3] = {0};
	unsigned rank = 0;
	size_t n = 1;

	for (unsigned j = 0; j < node->n; j++) {
		size_t len = nn_count(node->in[j]);

		if (!integers_is_list(node->in[j]) || (len != 1 && n != 1 && len != n))
			return build_refuse(build, node, "is not of shapes of one length");
		n = len == 1 ? n : len;
		rank |= node->in[j]->rank;
	}
	for (size_t i = 0; i < n; i++) {
		for (unsigned j = 0; j < node->n; j++)
			x[j] = node->in[j]->ints[nn_count(node->in[j]) == 1 ? 0 : i];
		if (!integers_apply(operation, x, &results[i]))
			return build_refuse(build, node, "has numbers out of range");
	}
	return build_ints(build, rank, n, results, &node->out);
}

int build_equal(struct build *build, struct build_node *node)
{
	return build_of_integers(build, node, NN_EQUAL);
}

int build_where(struct build *build, struct build_node *node)
{
	return build_of_integers(build, node, NN_WHERE);
}

int build_constant_of_shape(struct build *build, struct build_node *node)
{
	const struct onnx_attribute *value = onnx_find_attribute(node->onnx, "value");
	const struct nn_tensor *shape = node->in[0];
	int64_t all[ONNX_MAX_INTS];

	if (!value || !value->t || value->t->type != ONNX_INT64 || value->t->count != 1 ||
	    !shape->ints || nn_count(shape) != 1 || (uint64_t)shape->ints[0] > ONNX_MAX_INTS)
		return build_refuse(build, node, "is not a short list of integers");
	for (size_t i = 0; i < ONNX_MAX_INTS; i++)
		memcpy(&all[i], value->t->data.data, sizeof(*all));
	return build_ints(build, 1, (size_t)shape->ints[0], all, &node->out);
}

int build_cast(struct build *build, struct build_node *node)
{
	const struct nn_tensor *in = node->in[0];
	int64_t to = build_int(node, "to", 0);
	float *floats;
	int error = build_view(build, in, &node->out);

	if (error || to == (in->ints ? ONNX_INT64 : ONNX_FLOAT))
		return error;
	if (to != ONNX_FLOAT || !integers_is_list(in))
		return build_refuse(build, node, "is a conversion that is not built in");
	floats = nn_alloc(&build->space, nn_count(in) * sizeof(*floats));
	if (!floats)
		return BM_ENOMEM;
	for (size_t i = 0; i < nn_count(in); i++)
		floats[i] = (float)in->ints[i];
	node->out->ints = NULL;
	node->out->data = floats;
	node->out->stored = (const uint8_t *)floats;
	return 0;
}
