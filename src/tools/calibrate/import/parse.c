/* Makes a graph of the nodes, inputs and outputs of an ONNX file. */
#include "graph.h"

static bool parse_next(struct graph *g, struct onnx_list *list, struct bytes *out)
{
	return !g->error && onnx_next(&g->is_damaged, list, out);
}

static unsigned parse_count_ends(struct graph *g, struct onnx_list list)
{
	const size_t n = onnx_count(&g->is_damaged, list);

	if (n > GRAPH_MAX_ENDS)
		graph_fail(g, "a node has more than %d inputs or outputs", GRAPH_MAX_ENDS);
	return g->error ? 0 : (unsigned)n;
}

static void parse_attribute(struct graph *g, struct bytes message, struct graph_node *node)
{
	const struct onnx_attribute_message m = onnx_attribute_message(&g->is_damaged, message);
	const struct onnx_tensor_message tensor = onnx_tensor_message(&g->is_damaged, m.tensor);
	struct graph_attribute *a = graph_set(g, node, graph_text(g, m.name), ONNX_A_INT);

	a->kind = m.kind;
	a->i = m.i;
	a->f = m.f;
	if (m.kind == ONNX_A_STRING)
		a->s = graph_text(g, m.s);
	else if (m.kind == ONNX_A_TENSOR)
		a->t = tensor_parse(g, &tensor, &node->refusal);
	else if (m.kind == ONNX_A_FLOATS)
		a->t = tensor_parse_list(g, m.floats, ONNX_FLOAT);
	else if (m.kind == ONNX_A_INTS)
		a->t = tensor_parse_list(g, m.ints, ONNX_INT64);
	else if (m.kind != ONNX_A_FLOAT && m.kind != ONNX_A_INT)
		node->refusal = m.kind == ONNX_A_GRAPH
					? "is control flow; export the network for inference, with "
					  "a fixed input size"
					: "has an attribute of a kind that is not read";
}

static struct graph_value *parse_value(struct graph *g, struct bytes name)
{
	return name.len ? graph_value_named(g, graph_text(g, name)) : NULL;
}

/* Returns the value, which must not have been defined before. */
static struct graph_value *parse_define(struct graph *g, struct bytes name)
{
	struct graph_value *value = parse_value(g, name);

	if (value && value->is_defined)
		graph_fail(g, "two tensors are called \"%.64s\"; export it again", value->name);
	if (value)
		value->is_defined = true;
	return value;
}

static void parse_node(struct graph *g, struct bytes message)
{
	struct onnx_node_message m = onnx_node_message(&g->is_damaged, message);
	const unsigned n_in = parse_count_ends(g, m.inputs), n_out = parse_count_ends(g, m.outputs);
	struct graph_node *node = graph_node_new(g, graph_text(g, m.op), n_in, n_out);
	struct bytes each;

	node->name = graph_text(g, m.name);
	node->domain = graph_text(g, m.domain);
	(void)parse_count_ends(g, m.attributes);
	for (unsigned i = 0; parse_next(g, &m.inputs, &each); i++)
		node->in[i] = parse_value(g, each);
	for (unsigned i = 0; parse_next(g, &m.outputs, &each); i++)
		node->out[i] = parse_define(g, each);
	while (parse_next(g, &m.attributes, &each))
		parse_attribute(g, each, node);
	graph_append(g, node);
}

static void parse_initialiser(struct graph *g, struct bytes message)
{
	const struct onnx_tensor_message m = onnx_tensor_message(&g->is_damaged, message);
	struct graph_value *value = parse_define(g, m.name);

	g->is_damaged |= !value;
	if (value)
		value->constant = tensor_parse(g, &m, &value->unreadable);
}

static void parse_sparse(struct graph *g, struct bytes message)
{
	struct graph_value *value = parse_define(g, onnx_sparse_name(&g->is_damaged, message));

	g->is_damaged |= !value;
	if (value)
		value->unreadable = "is sparse; export the network with dense weights";
}

/* A size that is symbolic, negative or missing counts as unknown. */
static struct graph_shape parse_shape(const struct onnx_dims *dims)
{
	struct graph_shape shape = {0};

	for (size_t i = 0; i < dims->rank && i < ONNX_MAX_RANK; i++)
		shape.dim[shape.rank++] = dims->dim[i] <= INT32_MAX ? dims->dim[i] : 0;
	return shape;
}

/* Older files list their constants as inputs, too. */
static void parse_end(struct graph *g, struct bytes message, bool is_input)
{
	const struct onnx_end_message m = onnx_end_message(&g->is_damaged, message);
	struct graph_value *value = parse_value(g, m.name);
	unsigned *n = is_input ? &g->n_inputs : &g->n_outputs;

	g->is_damaged |= !value;
	if (*n == GRAPH_MAX_ENDS)
		graph_fail(g, "it has more than %d inputs or outputs", GRAPH_MAX_ENDS);
	if (!value || g->error || (is_input && value->is_defined))
		return;
	if (!value->is_input) {
		value->type = (int64_t)m.type;
		value->declared = parse_shape(&m.dims);
	}
	value->is_input |= is_input;
	value->is_defined |= is_input;
	(is_input ? g->inputs : g->outputs)[(*n)++] = value;
}

/* Another domain counts only if a node uses it. */
void parse_model(struct graph *g)
{
	struct onnx_model_message m = onnx_model_message(&g->is_damaged, g->source->file);
	struct bytes each;

	g->opset = m.opset;
	while (parse_next(g, &m.nodes, &each))
		parse_node(g, each);
	while (parse_next(g, &m.tensors, &each))
		parse_initialiser(g, each);
	while (parse_next(g, &m.sparse_tensors, &each))
		parse_sparse(g, each);
	while (parse_next(g, &m.inputs, &each))
		parse_end(g, each, true);
	while (parse_next(g, &m.outputs, &each))
		parse_end(g, each, false);
	if (g->is_damaged || !g->nodes || !g->n_outputs || g->opset <= 0)
		graph_fail(g, "the file is not ONNX, or is damaged; export or download it again");
	tensor_close_files(g);
}
