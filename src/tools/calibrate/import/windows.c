/*
 * Padding as the built-in kernels want it: numbers on the convolution or the pool. Those depend on
 * the size of a feature map, so this file also follows shapes through the usual operators.
 */
#include <string.h>

#include "graph.h"

/* Larger numbers are left to the worker, which refuses them. */
#define WINDOWS_MAX 4096

struct window {
	int64_t reach[2], stride[2], pads[4];
};

/* Returns false unless the attribute is missing, or has n numbers from least to WINDOWS_MAX. */
static bool windows_read_list(const struct graph_node *node, const char *name, size_t n,
			      int64_t least, int64_t *out)
{
	const struct graph_tensor *list = graph_numbers(node, name, GRAPH_MAX_ENDS);

	if (list && list->count != n)
		return false;
	for (size_t i = 0; i < n; i++) {
		out[i] = list ? list->ints[i] : least;
		if (out[i] < least || out[i] > WINDOWS_MAX)
			return false;
	}
	return true;
}

static bool windows_read(const struct graph_node *node, struct window *out)
{
	const struct graph_tensor *weights = graph_constant_input(node, 1);
	int64_t taps[2], dilations[2];

	if (!graph_operand(node, 0) || !windows_read_list(node, "kernel_shape", 2, 1, taps) ||
	    !windows_read_list(node, "dilations", 2, 1, dilations) ||
	    !windows_read_list(node, "strides", 2, 1, out->stride) ||
	    !windows_read_list(node, "pads", 4, 0, out->pads) ||
	    (graph_is(node, "Conv") && (!weights || weights->shape.rank != 4)))
		return false;
	for (unsigned i = 0; i < 2; i++) {
		const int64_t n = weights ? (int64_t)weights->shape.dim[2 + i] : taps[i];

		out->reach[i] = (n - 1) * dilations[i] + 1;
	}
	return true;
}

/* SAME_UPPER and SAME_LOWER, as TensorFlow's exporters write them. */
static bool windows_pad_same(const struct graph_shape *in, bool upper, struct window *w)
{
	for (unsigned i = 0; i < 2; i++) {
		const int64_t size = in->rank == 4 ? (int64_t)in->dim[2 + i] : 0;
		int64_t total = w->reach[i] - (size % w->stride[i] ?: w->stride[i]);

		if (!size && w->stride[i] > 1)
			return false;
		total = total < 0 ? 0 : total;
		w->pads[i] = upper ? total / 2 : total - total / 2;
		w->pads[2 + i] = total - w->pads[i];
	}
	return true;
}

/* ceil_mode adds a window if a part of the map would be left, unless it began in the padding. */
static void windows_round_up(const struct graph_shape *in, struct window *w)
{
	for (unsigned i = 0; i < 2; i++) {
		const int64_t end = (int64_t)in->dim[2 + i] + w->pads[i];
		const int64_t last = end + w->pads[2 + i] - w->reach[i], left = last % w->stride[i];

		if (left > 0 && last - left + w->stride[i] < end)
			w->pads[2 + i] += w->stride[i] - left;
	}
}

/* A convolution takes over the zeros that a Pad adds, if its windows still meet the map. */
static void windows_absorb_pad(struct graph_node *conv, struct window *w)
{
	const struct graph_value *in = conv->in[0];

	for (unsigned i = 0; i < 4; i++) {
		if (!in->unpadded || w->pads[i] + in->pads[i] >= w->reach[i % 2])
			return;
	}
	for (unsigned i = 0; i < 4; i++)
		w->pads[i] += in->pads[i];
	conv->in[0] = in->unpadded;
}

void windows_settle(struct graph *g, struct graph_node *node)
{
	const struct graph_attribute *automatic = graph_attribute(node, "auto_pad");
	struct window w;

	if (!windows_read(node, &w))
		return;
	if (automatic && !strncmp(automatic->s, "SAME", 4) &&
	    !windows_pad_same(&node->in[0]->shape, strcmp(automatic->s, "SAME_LOWER") != 0, &w))
		return;
	graph_remove_attribute(node, "auto_pad");
	if (graph_is(node, "MaxPool") && graph_int(node, "ceil_mode", 0) &&
	    node->in[0]->shape.rank == 4) {
		windows_round_up(&node->in[0]->shape, &w);
		graph_remove_attribute(node, "ceil_mode");
	}
	if (graph_is(node, "Conv"))
		windows_absorb_pad(node, &w);
	graph_set_ints(g, node, "pads", 4, w.pads);
}

/* Returns the map with zeros before and after it along one axis. */
static struct graph_value *windows_add_zeros(struct graph *g, struct graph_value *in, unsigned axis,
					     int64_t before, int64_t after)
{
	struct graph_node *concat = graph_node_new(g, "Concat", 3, 1);
	const int64_t sizes[] = {before, 0, after};

	if (!before && !after)
		return in;
	concat->n_in = 0;
	for (unsigned i = 0; i < 3; i++) {
		struct graph_shape shape = in->shape;

		shape.dim[axis] = (size_t)sizes[i];
		if (i == 1)
			concat->in[concat->n_in++] = in;
		else if (sizes[i])
			concat->in[concat->n_in++] =
				graph_constant(g, graph_tensor_new(g, ONNX_FLOAT, shape));
	}
	graph_set(g, concat, "axis", ONNX_A_INT)->i = axis;
	concat->out[0] = graph_value_new(g);
	g->lower(g, concat);
	return concat->out[0];
}

static bool windows_adds_zeros(const struct graph_node *pad, const struct graph_tensor *pads)
{
	const struct graph_attribute *mode = graph_attribute(pad, "mode");
	const struct graph_attribute *old = graph_attribute(pad, "value");
	float value = old ? old->f : 0;

	if (!pads || pads->count != 8 || pad->in[0]->shape.rank != 4 || graph_operand(pad, 3) ||
	    (mode && strcmp(mode->s, "constant") != 0) ||
	    (graph_operand(pad, 2) && !graph_is_scalar(pad->in[2], &value)))
		return false;
	for (unsigned i = 0; i < 8; i++) {
		if ((uint64_t)pads->ints[i] > WINDOWS_MAX)
			return false;
	}
	return value == 0;
}

struct graph_value *windows_replace_pad(struct graph *g, const struct graph_node *pad)
{
	const struct graph_tensor *pads = graph_numbers(pad, "pads", 1);
	struct graph_value *out = pad->in[0];
	const int64_t *p;

	if (!windows_adds_zeros(pad, pads))
		return NULL;
	p = pads->ints;
	for (unsigned axis = 0; axis < 4; axis++)
		out = windows_add_zeros(g, out, axis, p[axis], p[4 + axis]);
	if (out != pad->in[0] && !p[0] && !p[1] && !p[4] && !p[5]) {
		out->unpadded = pad->in[0];
		memcpy(out->pads, (int64_t[]){p[2], p[3], p[6], p[7]}, sizeof(out->pads));
	}
	return out;
}

static struct graph_shape windows_shape_of(const struct graph_value *value)
{
	if (!value)
		return (struct graph_shape){0};
	return value->constant ? value->constant->shape : value->shape;
}

static bool windows_infer_window(const struct graph_node *node, struct graph_shape *shape)
{
	struct window w;

	if (!windows_read(node, &w) || graph_attribute(node, "auto_pad") ||
	    graph_int(node, "ceil_mode", 0))
		return false;
	if (graph_is(node, "Conv"))
		shape->dim[1] = node->in[1]->constant->shape.dim[0];
	for (unsigned i = 0; i < 2; i++) {
		const int64_t last =
			(int64_t)shape->dim[2 + i] + w.pads[i] + w.pads[2 + i] - w.reach[i];

		if (last < 0)
			return false;
		shape->dim[2 + i] = (size_t)(last / w.stride[i] + 1);
	}
	return true;
}

/* Constants are no larger than the maps that they are applied to. */
static bool windows_infer_elementwise(const struct graph_node *node, struct graph_shape *shape)
{
	*shape = (struct graph_shape){0};
	for (unsigned i = 0; i < node->n_in; i++) {
		const struct graph_value *in = node->in[i];

		if (!in || in->constant)
			continue;
		if (in->shape.rank != 4)
			return false;
		shape->rank = 4;
		for (unsigned d = 0; d < 4; d++)
			shape->dim[d] =
				in->shape.dim[d] > shape->dim[d] ? in->shape.dim[d] : shape->dim[d];
	}
	return true;
}

static bool windows_infer_concat(const struct graph_node *node, struct graph_shape *shape)
{
	const uint64_t axis = (uint64_t)graph_int(node, "axis", 0) % 4;

	for (unsigned i = 1; i < node->n_in; i++) {
		const struct graph_shape part = windows_shape_of(node->in[i]);

		if (part.rank != 4)
			return false;
		shape->dim[axis] += part.dim[axis];
	}
	return shape->dim[axis] <= GRAPH_MAX_ELEMENTS;
}

static bool windows_infer_transpose(const struct graph_node *node, struct graph_shape *shape)
{
	const struct graph_tensor *perm = graph_numbers(node, "perm", GRAPH_MAX_ENDS);
	const struct graph_shape in = *shape;

	for (unsigned i = 0; perm && perm->count == 4 && i < 4; i++)
		shape->dim[i] = in.dim[(uint64_t)perm->ints[i] % 4];
	return perm && perm->count == 4;
}

void windows_infer_shape(const struct graph_node *node)
{
	struct graph_shape shape = windows_shape_of(graph_operand(node, 0));
	bool known = false;

	if (graph_is(node, GRAPH_ELEMENTWISE)) {
		known = windows_infer_elementwise(node, &shape);
	} else if (shape.rank != 4) {
		return;
	} else if (graph_is(node, "Conv MaxPool AveragePool")) {
		known = windows_infer_window(node, &shape);
	} else if (graph_is(node, "Concat")) {
		known = windows_infer_concat(node, &shape);
	} else if (graph_is(node, "Transpose")) {
		known = windows_infer_transpose(node, &shape);
	} else if (graph_is(node, "GlobalAveragePool GlobalMaxPool")) {
		shape.dim[2] = shape.dim[3] = 1;
		known = true;
	}
	if (known)
		node->out[0]->shape = shape;
}
