/* Constant folding: exporters leave arithmetic on weights in the file, and workers want the result.
 */
#include <math.h>
#include <string.h>

#include "graph.h"

/* Returns the tensor's elements under another shape, or NULL if their number differs. */
static struct graph_tensor *fold_view(struct graph *g, const struct graph_tensor *in,
				      struct graph_shape shape)
{
	struct graph_tensor *out;
	size_t count = 1;

	for (unsigned i = 0; i < shape.rank; i++) {
		if (__builtin_mul_overflow(count, shape.dim[i], &count))
			return NULL;
	}
	out = count && count == in->count ? graph_alloc(g, sizeof(*out)) : NULL;
	if (out) {
		*out = *in;
		out->shape = shape;
	}
	return out;
}

static struct graph_tensor *fold_reshape(struct graph *g, const struct graph_node *node,
					 const struct graph_tensor *in)
{
	const struct graph_tensor *sizes = graph_numbers(node, "shape", 1);
	struct graph_shape shape = {0};
	size_t rest = in->count, *open = NULL;

	if (!sizes || sizes->count > ONNX_MAX_RANK)
		return NULL;
	for (; shape.rank < sizes->count; shape.rank++) {
		size_t *size = &shape.dim[shape.rank];

		*size = (size_t)sizes->ints[shape.rank] ?: in->shape.dim[shape.rank];
		if (*size == SIZE_MAX)
			open = size;
		else if (*size)
			rest /= *size;
	}
	if (open)
		*open = rest;
	return fold_view(g, in, shape);
}

static bool fold_lists_axis(const struct graph_tensor *axes, unsigned axis, size_t rank)
{
	for (size_t i = 0; i < axes->count; i++) {
		if (axes->ints[i] == axis || axes->ints[i] == (int64_t)axis - (int64_t)rank)
			return true;
	}
	return false;
}

static struct graph_tensor *fold_unsqueeze(struct graph *g, const struct graph_node *node,
					   const struct graph_tensor *in)
{
	const struct graph_tensor *axes = graph_numbers(node, "axes", 1);
	const size_t rank = axes ? in->shape.rank + axes->count : SIZE_MAX;
	struct graph_shape shape = {0};

	if (rank > ONNX_MAX_RANK)
		return NULL;
	for (unsigned next = 0; shape.rank < rank; shape.rank++)
		shape.dim[shape.rank] =
			fold_lists_axis(axes, shape.rank, rank) ? 1 : in->shape.dim[next++];
	return fold_view(g, in, shape);
}

static struct graph_tensor *fold_squeeze(struct graph *g, const struct graph_node *node,
					 const struct graph_tensor *in)
{
	const struct graph_tensor *axes = graph_numbers(node, "axes", 1);
	struct graph_shape shape = {0};

	for (unsigned i = 0; i < in->shape.rank; i++) {
		if (axes ? !fold_lists_axis(axes, i, in->shape.rank) : in->shape.dim[i] != 1)
			shape.dim[shape.rank++] = in->shape.dim[i];
	}
	return axes || !graph_operand(node, 1) ? fold_view(g, in, shape) : NULL;
}

/* Finds the strides of a shape within rank dimensions: 0 along those in which it is repeated. */
static void fold_find_strides(const struct graph_shape *shape, unsigned rank, size_t *out)
{
	size_t stride = 1;

	memset(out, 0, ONNX_MAX_RANK * sizeof(*out));
	for (unsigned i = shape->rank; i-- > 0; stride *= shape->dim[i])
		out[rank - shape->rank + i] = shape->dim[i] == 1 ? 0 : stride;
}

/* Returns the place of a shape's element of this index, under other strides. */
static size_t fold_locate(const struct graph_shape *shape, const size_t *strides, size_t index)
{
	size_t at = 0;

	for (unsigned i = shape->rank; i-- > 0; index /= shape->dim[i])
		at += index % shape->dim[i] * strides[i];
	return at;
}

static struct graph_tensor *fold_transpose(struct graph *g, const struct graph_node *node,
					   const struct graph_tensor *in)
{
	const struct graph_tensor *perm = graph_numbers(node, "perm", GRAPH_MAX_ENDS);
	size_t before[ONNX_MAX_RANK], strides[ONNX_MAX_RANK] = {0};
	struct graph_shape shape = in->shape;
	struct graph_tensor *out;
	unsigned seen = 0;

	if (!in->floats || (perm && perm->count != shape.rank))
		return NULL;
	fold_find_strides(&in->shape, shape.rank, before);
	for (unsigned i = 0; i < shape.rank; i++) {
		const uint64_t from = perm ? (uint64_t)perm->ints[i] : shape.rank - 1 - i;

		if (from >= shape.rank || seen >> from & 1)
			return NULL;
		seen |= 1u << from;
		shape.dim[i] = in->shape.dim[from];
		strides[i] = before[from];
	}
	out = graph_tensor_new(g, in->type, shape);
	for (size_t i = 0; out && i < out->count; i++)
		out->floats[i] = in->floats[fold_locate(&shape, strides, i)];
	return out;
}

static struct graph_tensor *fold_cast(struct graph *g, const struct graph_node *node,
				      const struct graph_tensor *in)
{
	const int64_t to = graph_int(node, "to", 0);
	struct graph_tensor *out;

	if (in->floats ? graph_is_float_type(to) : to == ONNX_INT32 || to == ONNX_INT64)
		return fold_view(g, in, in->shape);
	if (!graph_is_float_type(to) && to != ONNX_INT32 && to != ONNX_INT64)
		return NULL;
	out = graph_tensor_new(g, to, in->shape);
	for (size_t i = 0; out && i < out->count; i++) {
		if (out->floats)
			out->floats[i] = graph_element(in, i);
		else
			out->ints[i] = (int64_t)fminf(fmaxf(graph_element(in, i), -9e18f), 9e18f);
	}
	return out;
}

/* The operator's first letter tells Add, Sub, Mul, Div and Pow apart. */
static float fold_apply(char op, float a, float b)
{
	switch (op) {
	case 'A':
		return a + b;
	case 'S':
		return a - b;
	case 'M':
		return a * b;
	case 'D':
		return a / b;
	default:
		return powf(a, b);
	}
}

static struct graph_tensor *fold_arithmetic(struct graph *g, char op, const struct graph_tensor *a,
					    const struct graph_tensor *b)
{
	size_t strides[2][ONNX_MAX_RANK];
	struct graph_shape shape;
	struct graph_tensor *out;

	if (!b || !a->floats || !b->floats)
		return NULL;
	shape = a->shape.rank > b->shape.rank ? a->shape : b->shape;
	for (unsigned back = 1; back <= a->shape.rank && back <= b->shape.rank; back++) {
		const size_t one = a->shape.dim[a->shape.rank - back];
		const size_t two = b->shape.dim[b->shape.rank - back];

		if (one != two && one != 1 && two != 1)
			return NULL;
		shape.dim[shape.rank - back] = one == 1 ? two : one;
	}
	fold_find_strides(&a->shape, shape.rank, strides[0]);
	fold_find_strides(&b->shape, shape.rank, strides[1]);
	out = graph_tensor_new(g, ONNX_FLOAT, shape);
	for (size_t i = 0; out && i < out->count; i++)
		out->floats[i] = fold_apply(op, a->floats[fold_locate(&shape, strides[0], i)],
					    b->floats[fold_locate(&shape, strides[1], i)]);
	return out;
}

static struct graph_tensor *fold_constant(struct graph *g, const struct graph_node *node)
{
	const struct graph_attribute *a = node->attributes;
	struct graph_tensor *one;

	if (!a || a->t)
		return a ? a->t : NULL;
	if (a->kind == ONNX_A_FLOAT)
		return graph_scalar(g, a->f)->constant;
	one = a->kind == ONNX_A_INT ? graph_list(g, 1, &a->i)->constant : NULL;
	return one ? fold_view(g, one, (struct graph_shape){0}) : NULL;
}

struct graph_tensor *fold_node(struct graph *g, const struct graph_node *node)
{
	const struct graph_tensor *in = graph_constant_input(node, 0);

	if (graph_is(node, "Constant"))
		return fold_constant(g, node);
	if (!in)
		return NULL;
	if (graph_is(node, "Reshape"))
		return fold_reshape(g, node, in);
	if (graph_is(node, "Unsqueeze"))
		return fold_unsqueeze(g, node, in);
	if (graph_is(node, "Squeeze"))
		return fold_squeeze(g, node, in);
	if (graph_is(node, "Transpose"))
		return fold_transpose(g, node, in);
	if (graph_is(node, "Cast"))
		return fold_cast(g, node, in);
	if (graph_is(node, "Sqrt"))
		return fold_arithmetic(g, 'P', in, graph_scalar(g, 0.5f)->constant);
	if (graph_is(node, "Add Sub Mul Div Pow"))
		return fold_arithmetic(g, *node->op, in, graph_constant_input(node, 1));
	return NULL;
}
