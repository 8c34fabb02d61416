/* Replaces each node by operators that the built-in kernels have, if there are such. */
#include <float.h>
#include <string.h>

#include "graph.h"

/* Max or Min of a tensor and one number. */
static struct graph_value *lower_limit(struct graph *g, const struct graph_node *node)
{
	const bool is_max = graph_is(node, "Max");
	float limit;

	for (unsigned i = 0; node->n_in == 2 && i < 2; i++) {
		struct graph_node *clip;

		if (!node->in[0] || !node->in[1] || node->in[!i]->is_integer ||
		    !graph_is_scalar(node->in[i], &limit))
			continue;
		clip = graph_new_clip(g, node->in[!i], is_max ? limit : -FLT_MAX,
				      is_max ? FLT_MAX : limit);
		clip->name = node->name;
		lower_node(g, clip);
		return clip->out[0];
	}
	return NULL;
}

static struct graph_value *lower_sum(struct graph *g, const struct graph_node *node)
{
	struct graph_value *sum = node->in[0];

	for (unsigned i = 1; i < node->n_in; i++)
		sum = graph_emit(g, "Add", sum, node->in[i]);
	return sum;
}

/* All floats become float32, and all integers int64. */
static struct graph_value *lower_cast(struct graph *g, struct graph_node *node)
{
	const int64_t to = graph_int(node, "to", 0);
	const bool to_integer = to == ONNX_INT32 || to == ONNX_INT64;

	if (!to_integer && !graph_is_float_type(to))
		return NULL;
	if (to_integer == node->in[0]->is_integer)
		return node->in[0];
	graph_set(g, node, "to", ONNX_A_INT)->i = to_integer ? ONNX_INT64 : ONNX_FLOAT;
	return NULL;
}

/* A Transpose that undoes the one before it. */
static struct graph_value *lower_transpose(const struct graph_node *node)
{
	const struct graph_node *before = node->in[0]->producer;
	const struct graph_tensor *first, *second = graph_numbers(node, "perm", GRAPH_MAX_ENDS);

	first = graph_is(before, "Transpose") ? graph_numbers(before, "perm", GRAPH_MAX_ENDS)
					      : NULL;
	if (!first || !second || first->count != second->count)
		return NULL;
	for (size_t i = 0; i < second->count; i++) {
		if ((uint64_t)second->ints[i] >= first->count ||
		    first->ints[second->ints[i]] != (int64_t)i)
			return NULL;
	}
	return graph_operand(before, 0);
}

/* Returns the value that replaces the node's result, or NULL if the node stays. */
static struct graph_value *lower_replace(struct graph *g, struct graph_node *node)
{
	struct graph_tensor *constant = fold_node(g, node);
	struct graph_value *in = graph_operand(node, 0);

	if (constant)
		return graph_constant(g, constant);
	if (!in)
		return NULL;
	if (graph_is(node, "Identity Dropout"))
		return in;
	if (graph_is(node, "Cast"))
		return lower_cast(g, node);
	if (graph_is(node, "Transpose"))
		return lower_transpose(node);
	if (graph_is(node, "Reciprocal"))
		return graph_emit(g, "Div", graph_scalar(g, 1), in);
	if (graph_is(node, "Neg") && !in->is_integer)
		return graph_emit(g, "Mul", in, graph_scalar(g, -1));
	if (graph_is(node, "Max Min"))
		return lower_limit(g, node);
	if (graph_is(node, "Sum"))
		return lower_sum(g, node);
	return graph_is(node, "Pad") ? windows_replace_pad(g, node) : NULL;
}

static void lower_describe_result(const struct graph_node *node)
{
	const struct graph_value *in = graph_operand(node, graph_is(node, "Where"));
	struct graph_value *out = node->out[0];

	if (graph_is(node, "Cast"))
		out->is_integer = graph_is_integer_type(graph_int(node, "to", 0));
	else if (graph_is(node, "Shape Size"))
		out->is_integer = true;
	else if (in && !graph_is(node, "ConstantOfShape"))
		out->is_integer = in->constant ? in->constant->ints != NULL : in->is_integer;
	out->is_picture = in && in->is_picture && graph_is(node, "Reshape Slice Transpose");
	windows_infer_shape(node);
}

void lower_node(struct graph *g, struct graph_node *node)
{
	struct graph_value *same;

	if (g->error)
		return;
	if (graph_is(node, "Cast") && graph_operand(node, 0) && node->in[0]->is_quantised &&
	    !graph_resolve(node->in[0])->constant)
		node->refusal =
			"reads quantised numbers without their scale; use the float32 export";
	for (unsigned i = 0; i < node->n_in; i++)
		node->in[i] = graph_resolve(node->in[i]);
	/* Outputs that nobody reads, such as the mask of a Dropout. Those of a Split are its parts.
	 */
	while (node->n_out > 1 && graph_is(node, "Dropout MaxPool LayerNormalization") &&
	       (!node->out[node->n_out - 1] || !node->out[node->n_out - 1]->readers))
		node->n_out--;
	if (node->refusal || !node->n_out || !node->out[0]) {
		graph_append(g, node);
		return;
	}
	if (quantised_lower(g, node))
		return;
	same = node->n_out == 1 ? lower_replace(g, node) : NULL;
	if (same) {
		node->out[0]->same = g->error ? NULL : same;
		return;
	}
	if (graph_is(node, "Conv MaxPool AveragePool"))
		windows_settle(g, node);
	lower_describe_result(node);
	graph_append(g, node);
}
