/*
 * Turns quantised networks back into float32: the QDQ form, the operator form and the dynamic one.
 * Weights keep their quantised values. An activation is no longer rounded, and holds the real
 * numbers that its integers stood for. It keeps its range as a Clip, because quantisers drop a Relu
 * or a Clip that the range already does.
 */
#include <math.h>
#include <string.h>

#include "graph.h"

#define QUANTISED_MICROSOFT "com.microsoft"

/* A scale and a zero point: for the whole tensor, for each index of an axis, or for blocks of it.
 */
struct quantised_grid {
	const struct graph_tensor *scale, *zero; /* NULL means a scale of 1, or a zero point of 0 */
	int64_t axis, block;
};

/* Operators that read and write quantised tensors. A scale and a zero point follow each operand. */
static const struct quantised_operator {
	const char *name, *plain;
	unsigned operands;
	unsigned scale, bias; /* the inputs of the result's scale and of the bias; 0 for no bias */
} quantised_operators[] = {
	{"QLinearConv", "Conv", 2, 6, 8},
	{"QLinearMatMul", "MatMul", 2, 6, 0},
	{"QGemm", "Gemm", 2, 7, 6},
	{"QLinearAdd", "Add", 2, 6, 0},
	{"QLinearMul", "Mul", 2, 6, 0},
	{"QLinearAveragePool", "AveragePool", 1, 3, 0},
	{"QLinearGlobalAveragePool", "GlobalAveragePool", 1, 3, 0},
	{"QLinearLeakyRelu", "LeakyRelu", 1, 3, 0},
	{"QLinearSigmoid", "Sigmoid", 1, 3, 0},
	{"QLinearSoftmax", "Softmax", 1, 3, 0},
};

static bool quantised_range(int64_t type, float *low, float *high)
{
	static const float ranges[][2] = {
		[ONNX_UINT8] = {0, UINT8_MAX},   [ONNX_INT8] = {INT8_MIN, INT8_MAX},
		[ONNX_UINT16] = {0, UINT16_MAX}, [ONNX_INT16] = {INT16_MIN, INT16_MAX},
		[ONNX_UINT4] = {0, 15},          [ONNX_INT4] = {-8, 7}};

	if ((uint64_t)type >= sizeof(ranges) / sizeof(ranges[0]) || ranges[type][1] <= 0)
		return false;
	*low = ranges[type][0];
	*high = ranges[type][1];
	return true;
}

/* Reads the scale at this input and the zero point after it. Returns false unless they are
 * constant. */
static bool quantised_read_grid(const struct graph_node *node, unsigned input, int64_t axis,
				struct quantised_grid *out)
{
	*out = (struct quantised_grid){graph_constant_input(node, input),
				       graph_constant_input(node, input + 1), axis,
				       graph_int(node, "block_size", 0)};
	return out->scale && (out->zero || !graph_operand(node, input + 1));
}

/* Maps each element of a tensor to its scale and zero point. */
struct quantised_walk {
	size_t inner, along, block, blocks; /* block is 0 without blocks */
	size_t places;
};

static bool quantised_plan(const struct graph_tensor *in, const struct quantised_grid *grid,
			   struct quantised_walk *out)
{
	const uint64_t axis = (uint64_t)grid->axis + (grid->axis < 0 ? in->shape.rank : 0);
	const struct graph_tensor *both[] = {grid->scale, grid->zero};

	*out = (struct quantised_walk){.inner = 1, .along = 1, .places = 1};
	if (axis < in->shape.rank && in->count) {
		for (uint64_t i = axis + 1; i < in->shape.rank; i++)
			out->inner *= in->shape.dim[i];
		out->places = out->along = in->shape.dim[axis];
	}
	if (grid->block > 0) {
		out->block = (size_t)grid->block;
		out->blocks = (out->along - 1) / out->block + 1;
		out->places = in->count / out->along * out->blocks;
	}
	for (unsigned i = 0; i < 2; i++) {
		if (both[i] && both[i]->count != 1 && both[i]->count != out->places)
			return false;
	}
	return true;
}

static float quantised_number(const struct graph_tensor *numbers, const struct quantised_walk *w,
			      size_t i, float missing)
{
	size_t at;

	if (!numbers || numbers->count == 1)
		return numbers ? graph_element(numbers, 0) : missing;
	at = i / w->inner % w->along;
	if (w->block)
		at = (i / w->inner / w->along * w->blocks + at / w->block) * w->inner +
		     i % w->inner;
	return graph_element(numbers, at);
}

/* Quantises a constant to this type, or dequantises it to ONNX_FLOAT. Returns NULL if it cannot.
 */
static struct graph_value *quantised_convert(struct graph *g, const struct graph_tensor *in,
					     const struct quantised_grid *grid, int64_t type)
{
	struct quantised_walk walk;
	struct graph_tensor *out;
	float low = 0, high = 0;

	if (!quantised_plan(in, grid, &walk) ||
	    (type != ONNX_FLOAT && !quantised_range(type, &low, &high)))
		return NULL;
	out = graph_tensor_new(g, type, in->shape);
	for (size_t i = 0; out && i < out->count; i++) {
		const float x = graph_element(in, i),
			    zero = quantised_number(grid->zero, &walk, i, 0);
		const float scale = quantised_number(grid->scale, &walk, i, 1);

		out->floats[i] = type == ONNX_FLOAT
					 ? (x - zero) * scale
					 : fminf(fmaxf(rintf(x / scale) + zero, low), high);
	}
	return graph_constant(g, out);
}

/* Returns the real numbers of an operand, or NULL. A picture that comes as integers is scaled. */
static struct graph_value *quantised_read(struct graph *g, const struct graph_node *node,
					  unsigned input, int64_t axis)
{
	struct graph_value *in = graph_operand(node, input), *zero = graph_operand(node, input + 2);
	struct quantised_grid grid;
	float number = 0;

	if (!in || !quantised_read_grid(node, input + 1, axis, &grid))
		return NULL;
	if (in->constant)
		return quantised_convert(g, in->constant, &grid, ONNX_FLOAT);
	if (!in->is_picture)
		return in;
	if (zero && !graph_is_scalar(zero, &number))
		return NULL;
	return graph_emit(g, "Mul", graph_emit(g, "Sub", in, graph_scalar(g, number)),
			  node->in[input + 1]);
}

/* Returns the replacement for the value when quantised by the scale at this input, or NULL. */
static struct graph_value *quantised_write(struct graph *g, const struct graph_node *node,
					   struct graph_value *value, unsigned input)
{
	struct quantised_grid grid;
	struct graph_node *clip;
	float low, high, scale, zero;
	int64_t type;

	if (!value || !quantised_read_grid(node, input, graph_int(node, "axis", 1), &grid))
		return NULL;
	type = grid.zero ? grid.zero->type : graph_int(node, "output_dtype", 0) ?: ONNX_UINT8;
	if (value->constant)
		return type == ONNX_FLOAT ? NULL
					  : quantised_convert(g, value->constant, &grid, type);
	if (grid.scale->count != 1 || (grid.zero && grid.zero->count != 1) ||
	    !quantised_range(type, &low, &high))
		return NULL;
	scale = graph_element(grid.scale, 0);
	zero = grid.zero ? graph_element(grid.zero, 0) : 0;
	clip = graph_new_clip(g, value, (low - zero) * scale, (high - zero) * scale);
	clip->saturates = true;
	g->lower(g, clip);
	return clip->out[0];
}

/* Returns a float32 node with the name and the attributes of a quantised one. */
static struct graph_node *quantised_new_plain(struct graph *g, const struct graph_node *node,
					      const char *op, unsigned n_in)
{
	struct graph_node *plain = graph_node_new(g, op, n_in, 1);

	plain->name = node->name;
	plain->attributes = node->attributes;
	plain->out[0] = graph_value_new(g);
	graph_remove_attribute(plain, "channels_last");
	graph_remove_attribute(plain, "opset");
	return plain;
}

/* The scale of a bias is the product of the operands' scales. */
static struct graph_value *quantised_read_bias(struct graph *g, const struct graph_node *node,
					       const struct graph_tensor *bias)
{
	const struct quantised_grid grid = {
		.scale = graph_emit(g, "Mul", node->in[1], node->in[4])->constant, .axis = -1};

	return bias && grid.scale ? quantised_convert(g, bias, &grid, ONNX_FLOAT) : NULL;
}

static struct graph_value *quantised_replace_operator(struct graph *g,
						      const struct graph_node *node,
						      const struct quantised_operator *op)
{
	const bool has_bias = op->bias && graph_operand(node, op->bias);
	const bool by_rows = !strcmp(op->plain, "Conv") || graph_int(node, "transB", 0);
	struct graph_node *plain;

	if (graph_int(node, "channels_last", 0))
		return NULL;
	plain = quantised_new_plain(g, node, op->plain, op->operands + has_bias);
	for (unsigned i = 0; i < plain->n_in; i++) {
		plain->in[i] = i < op->operands
				       ? quantised_read(g, node, 3 * i, by_rows ? 0 : -1)
				       : quantised_read_bias(g, node, node->in[op->bias]->constant);
		if (!plain->in[i] || g->error)
			return NULL;
	}
	g->lower(g, plain);
	if (!graph_operand(node, op->scale))
		return plain->out[0];
	return quantised_write(g, node, graph_resolve(plain->out[0]), op->scale);
}

/* The result's scale and zero point come first here. */
static struct graph_value *quantised_replace_concat(struct graph *g, const struct graph_node *node)
{
	struct graph_node *plain;

	if (node->n_in < 5)
		return NULL;
	plain = quantised_new_plain(g, node, "Concat", (node->n_in - 2) / 3);
	for (unsigned i = 0; i < plain->n_in; i++) {
		plain->in[i] = quantised_read(g, node, 2 + 3 * i, 1);
		if (!plain->in[i])
			return NULL;
	}
	g->lower(g, plain);
	return quantised_write(g, node, plain->out[0], 0);
}

/* The scale becomes 1, so that later nodes apply only the scale of the weights. */
static struct graph_value *quantised_replace_dynamic(struct graph *g, const struct graph_node *node)
{
	if (node->n_out != 3 || !node->out[1] || !node->out[2] || !graph_operand(node, 0))
		return NULL;
	node->out[1]->constant = graph_scalar(g, 1)->constant;
	node->out[2]->constant = graph_scalar(g, 0)->constant;
	node->out[1]->producer = node->out[2]->producer = NULL;
	node->out[2]->is_dynamic = true;
	return node->in[0];
}

static struct graph_value *quantised_replace_integer(struct graph *g, const struct graph_node *node)
{
	const bool is_conv = graph_is(node, "ConvInteger");
	const struct quantised_grid grid = {.zero = graph_constant_input(node, 3),
					    .axis = is_conv ? 0 : -1};
	struct graph_node *plain;

	if (!graph_operand(node, 2) || !node->in[2]->is_dynamic || !node->in[0] || !node->in[1] ||
	    (graph_operand(node, 3) && !grid.zero))
		return NULL;
	plain = quantised_new_plain(g, node, is_conv ? "Conv" : "MatMul", 2);
	plain->in[0] = node->in[0];
	plain->in[1] = node->in[1]->constant
			       ? quantised_convert(g, node->in[1]->constant, &grid, ONNX_FLOAT)
			       : node->in[1];
	if (!plain->in[1])
		return NULL;
	g->lower(g, plain);
	return plain->out[0];
}

static bool quantised_is(const struct graph_node *node, const char *name)
{
	return !strcmp(node->op, name) &&
	       (!*node->domain || !strcmp(node->domain, QUANTISED_MICROSOFT));
}

/* Returns false for a node that is not quantised. *out is NULL if it cannot be replaced. */
static bool quantised_replace(struct graph *g, const struct graph_node *node,
			      struct graph_value **out)
{
	for (size_t i = 0; i < sizeof(quantised_operators) / sizeof(quantised_operators[0]); i++) {
		if (!quantised_is(node, quantised_operators[i].name))
			continue;
		*out = quantised_replace_operator(g, node, &quantised_operators[i]);
		return true;
	}
	if (quantised_is(node, "DequantizeLinear"))
		*out = quantised_read(g, node, 0, graph_int(node, "axis", 1));
	else if (quantised_is(node, "QuantizeLinear"))
		*out = quantised_write(g, node, graph_operand(node, 0), 1);
	else if (quantised_is(node, "QLinearConcat"))
		*out = quantised_replace_concat(g, node);
	else if (graph_is(node, "DynamicQuantizeLinear"))
		*out = quantised_replace_dynamic(g, node);
	else if (graph_is(node, "ConvInteger MatMulInteger"))
		*out = quantised_replace_integer(g, node);
	else
		return false;
	return true;
}

bool quantised_lower(struct graph *g, struct graph_node *node)
{
	struct graph_value *same = NULL;

	if (!quantised_replace(g, node, &same))
		return false;
	graph_note(g, IMPORT_DEQUANTISED);
	node->out[0]->same = g->error ? NULL : same;
	node->out[0]->is_quantised = quantised_is(node, "QuantizeLinear");
	if (!same) {
		node->refusal = "has scales that are computed or do not fit its tensor; use the "
				"float32 export";
		graph_append(g, node);
	}
	return true;
}
