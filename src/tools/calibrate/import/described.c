/*
 * A graph from its description, which maps the name of each value to the ONNX node that computes
 * it:
 *
 *   picture: 1x3x80x80
 *   first: {Conv: [picture, 32x3x3x3@1000], strides: [2, 2], group: 1}
 *
 * An input is an earlier value, or a shape with the offset of its little-endian floats in the file
 * of weights. Attributes are integers or lists of them. The last value is the output.
 */
#include <stdlib.h>
#include <string.h>

#include "base/conf/yaml.h"
#include "base/parse.h"
#include "graph.h"

#define DESCRIBED_MEMORY ((size_t)256 << 20)
#define DESCRIBED_OPSET  11

static int64_t described_integer(struct graph *g, const char *text)
{
	uint64_t number = 0;

	if (!text || parse_uint(text, 0, INT32_MAX, &number))
		graph_fail(g, "\"%.32s\" is not a whole number", text ?: "");
	return (int64_t)number;
}

/* Reads the text up to its end, or to an "@". */
static struct graph_shape described_shape(struct graph *g, const char *text)
{
	struct graph_shape shape = {0};

	do {
		const struct bytes size = {(const uint8_t *)text, strcspn(text, "x@")};

		shape.dim[shape.rank++] = (size_t)described_integer(g, graph_text(g, size));
		text += size.len;
	} while (*text++ == 'x' && shape.rank < ONNX_MAX_RANK);
	return shape;
}

static struct graph_value *described_input(struct graph *g, const char *text)
{
	const struct bytes file = g->source->file;
	const char *at = strchr(text, '@');
	struct graph_tensor *tensor;
	size_t offset;

	if (!at)
		return graph_value_named(g, text);
	offset = (size_t)described_integer(g, at + 1);
	tensor = graph_tensor_new(g, ONNX_FLOAT, described_shape(g, text));
	if (tensor && offset <= file.len && tensor->count <= (file.len - offset) / sizeof(float))
		memcpy(tensor->floats, file.data + offset, tensor->count * sizeof(float));
	else
		graph_fail(g, "the weights end before %.64s does", text);
	return graph_constant(g, tensor);
}

static void described_attribute(struct graph *g, struct graph_node *node,
				const struct yaml_value *v)
{
	int64_t list[ONNX_MAX_RANK];
	size_t n = 0;

	for (const struct yaml_value *one = v->first; one && n < ONNX_MAX_RANK; one = one->next)
		list[n++] = described_integer(g, one->text);
	if (n)
		graph_set_ints(g, node, v->key, n, list);
	else
		graph_set(g, node, v->key, ONNX_A_INT)->i = described_integer(g, v->text);
}

static void described_node(struct graph *g, const char *name, const struct yaml_value *op)
{
	struct graph_node *node = graph_node_new(g, op->key, GRAPH_MAX_ENDS, 1);

	node->name = name;
	node->n_in = 0;
	for (const struct yaml_value *v = op->first; v && node->n_in < GRAPH_MAX_ENDS; v = v->next)
		node->in[node->n_in++] = described_input(g, v->text ?: "");
	for (const struct yaml_value *v = op->next; v; v = v->next)
		described_attribute(g, node, v);
	g->outputs[0] = node->out[0] = graph_value_named(g, name);
	graph_append(g, node);
}

int import_described(const struct yaml_value *description, struct bytes weights,
		     struct import_result *out)
{
	const struct import_source source = {.file = weights, .max_memory = DESCRIBED_MEMORY};
	struct graph g = {
		.source = &source, .result = out, .end = &g.nodes, .opset = DESCRIBED_OPSET};

	memset(out, 0, sizeof(*out));
	arena_init(&g.arena, source.max_memory);
	for (const struct yaml_value *v = description->first; v && !g.error; v = v->next) {
		if (v->text && !g.picture) {
			g.picture = graph_value_named(&g, v->key);
			g.picture->shape = described_shape(&g, v->text);
		} else if (v->kind == YAML_MAP && v->first) {
			described_node(&g, v->key, v->first);
		} else {
			graph_fail(&g, "line %u has no operator", v->line);
		}
	}
	if (!g.picture || !g.outputs[0])
		graph_fail(&g, "it has no input, or no node");
	if (!g.error)
		serialise_model(&g);
	return graph_close(&g);
}
