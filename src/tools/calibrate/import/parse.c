/*
 * Reads the nodes, inputs and outputs of an ONNX file. The numbers of fields are those of
 * onnx.proto.
 */
#include "parse.h"

#include <string.h>

static const char *parse_text(struct graph *g, struct bytes message, uint64_t number)
{
	return graph_text(g, parse_find(g, message, number).bytes);
}

static unsigned parse_count_ends(struct graph *g, struct bytes message, uint64_t number)
{
	struct parse_field field;
	unsigned n = 0;

	while (parse_next(g, &message, &field))
		n += field.number == number;
	if (n > GRAPH_MAX_ENDS)
		graph_fail(g, "a node has more than %d inputs or outputs", GRAPH_MAX_ENDS);
	return g->error ? 0 : n;
}

/* The oldest files do not state an attribute's kind, so it is inferred from the field in use. */
static int64_t parse_kind(struct graph *g, struct bytes message)
{
	static const int64_t by_field[] = {
		[2] = GRAPH_A_FLOAT,  [3] = GRAPH_A_INT,    [4] = GRAPH_A_STRING,
		[5] = GRAPH_A_TENSOR, [7] = GRAPH_A_FLOATS, [8] = GRAPH_A_INTS};
	int64_t kind = (int64_t)parse_find(g, message, 20).value;

	for (unsigned i = 2; !kind && i < sizeof(by_field) / sizeof(by_field[0]); i++)
		kind = parse_find(g, message, i).number ? by_field[i] : 0;
	return kind;
}

static void parse_attribute(struct graph *g, struct bytes message, struct graph_node *node)
{
	const int64_t kind = parse_kind(g, message);
	const uint32_t bits = (uint32_t)parse_find(g, message, 2).value;
	struct graph_attribute *a = graph_set(g, node, parse_text(g, message, 1), GRAPH_A_INT);

	a->kind = kind;
	a->i = (int64_t)parse_find(g, message, 3).value;
	memcpy(&a->f, &bits, sizeof(a->f));
	if (kind == GRAPH_A_STRING)
		a->s = parse_text(g, message, 4);
	else if (kind == GRAPH_A_TENSOR)
		a->t = tensor_parse(g, parse_find(g, message, 5).bytes, &node->refusal);
	else if (kind == GRAPH_A_FLOATS)
		a->t = tensor_parse_list(g, message, 7, GRAPH_FLOAT);
	else if (kind == GRAPH_A_INTS)
		a->t = tensor_parse_list(g, message, 8, GRAPH_INT64);
	else if (kind != GRAPH_A_FLOAT && kind != GRAPH_A_INT)
		node->refusal = parse_find(g, message, 6).number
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
	const unsigned n_in = parse_count_ends(g, message, 1),
		       n_out = parse_count_ends(g, message, 2);
	struct graph_node *node = graph_node_new(g, parse_text(g, message, 4), n_in, n_out);
	struct graph_value **in = node->in, **out = node->out;
	struct parse_field field;

	node->name = parse_text(g, message, 3);
	node->domain = parse_text(g, message, 7);
	if (!strcmp(node->domain, "ai.onnx"))
		node->domain = "";
	(void)parse_count_ends(g, message, 5);
	while (parse_next(g, &message, &field)) {
		if (field.number == 1)
			*in++ = parse_value(g, field.bytes);
		else if (field.number == 2)
			*out++ = parse_define(g, field.bytes);
		else if (field.number == 5)
			parse_attribute(g, field.bytes, node);
	}
	graph_append(g, node);
}

/* A SparseTensorProto has its name in its first field, a TensorProto. */
static void parse_initialiser(struct graph *g, struct bytes message, bool sparse)
{
	const struct bytes named = sparse ? parse_find(g, message, 1).bytes : message;
	struct graph_value *value = parse_define(g, parse_find(g, named, 8).bytes);

	if (!value)
		parse_damaged(g);
	else if (sparse)
		value->unreadable = "is sparse; export the network with dense weights";
	else
		value->constant = tensor_parse(g, message, &value->unreadable);
}

/* A size that is symbolic, negative or missing counts as unknown. */
static void parse_shape(struct graph *g, struct bytes message, struct graph_shape *out)
{
	struct parse_field field;

	*out = (struct graph_shape){0};
	while (parse_next(g, &message, &field) && out->rank < GRAPH_MAX_RANK) {
		const uint64_t size = parse_find(g, field.bytes, 1).value;

		out->dim[out->rank++] = size <= INT32_MAX ? size : 0;
	}
}

/* Older files list their constants as inputs, too. */
static void parse_end(struct graph *g, struct bytes message, bool is_input)
{
	const struct bytes type = parse_find(g, parse_find(g, message, 2).bytes, 1).bytes;
	struct graph_value *value = parse_value(g, parse_find(g, message, 1).bytes);
	unsigned *n = is_input ? &g->n_inputs : &g->n_outputs;

	if (!value)
		parse_damaged(g);
	if (*n == GRAPH_MAX_ENDS)
		graph_fail(g, "it has more than %d inputs or outputs", GRAPH_MAX_ENDS);
	if (!value || g->error || (is_input && value->is_defined))
		return;
	if (!value->is_input) {
		value->type = (int64_t)parse_find(g, type, 1).value;
		parse_shape(g, parse_find(g, type, 2).bytes, &value->declared);
	}
	value->is_input |= is_input;
	value->is_defined |= is_input;
	(is_input ? g->inputs : g->outputs)[(*n)++] = value;
}

static void parse_graph(struct graph *g, struct bytes message)
{
	struct parse_field field;

	for (struct bytes rest = message; parse_next(g, &rest, &field);) {
		if (field.number == 1)
			parse_node(g, field.bytes);
		else if (field.number == 5 || field.number == 15)
			parse_initialiser(g, field.bytes, field.number == 15);
	}
	while (parse_next(g, &message, &field)) {
		if (field.number == 11 || field.number == 12)
			parse_end(g, field.bytes, field.number == 11);
	}
}

void parse_model(struct graph *g)
{
	struct bytes model = g->source->file;
	struct parse_field field;

	parse_graph(g, parse_find(g, model, 7).bytes);
	/* A domain counts only if a node uses it. */
	while (parse_next(g, &model, &field)) {
		const char *domain = field.number == 8 ? parse_text(g, field.bytes, 1) : "other";

		if (!*domain || !strcmp(domain, "ai.onnx"))
			g->opset = (int64_t)parse_find(g, field.bytes, 2).value;
	}
	if (!g->nodes || !g->n_outputs || g->opset <= 0)
		parse_damaged(g);
	tensor_close_files(g);
}
