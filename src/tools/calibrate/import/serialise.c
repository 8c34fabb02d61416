/* Writes the plain ONNX file. The numbers of fields are those of onnx.proto. */
#include <stdlib.h>
#include <string.h>

#include "base/protobuf.h"
#include "face/nn/nn.h"
#include "graph.h"

/* If data is NULL, the serialiser only counts bytes. */
struct serialiser {
	uint8_t *data;
	size_t len;
};

typedef void serialise_function(struct serialiser *to, const void *what);

static void serialise_raw(struct serialiser *to, const void *data, size_t len)
{
	if (to->data && len)
		memcpy(to->data + to->len, data, len);
	to->len += len;
}

static void serialise_varint(struct serialiser *to, uint64_t value)
{
	uint8_t digits[PROTOBUF_VARINT_MAX];

	serialise_raw(to, digits, (size_t)(protobuf_put_varint(digits, value) - digits));
}

static void serialise_int(struct serialiser *to, unsigned number, int64_t value)
{
	serialise_varint(to, number << 3);
	serialise_varint(to, (uint64_t)value);
}

static void serialise_float(struct serialiser *to, unsigned number, float value)
{
	serialise_varint(to, number << 3 | 5);
	serialise_raw(to, &value, sizeof(value));
}

static void serialise_bytes(struct serialiser *to, unsigned number, const void *data, size_t len)
{
	serialise_varint(to, number << 3 | 2);
	serialise_varint(to, len);
	serialise_raw(to, data, len);
}

static void serialise_text(struct serialiser *to, unsigned number, const char *text)
{
	serialise_bytes(to, number, text, strlen(text));
}

static void serialise_message(struct serialiser *to, unsigned number, serialise_function *write,
			      const void *what)
{
	struct serialiser counter = {0};

	write(&counter, what);
	serialise_varint(to, number << 3 | 2);
	serialise_varint(to, counter.len);
	if (to->data)
		write(to, what);
	else
		to->len += counter.len;
}

static void serialise_tensor(struct serialiser *to, const void *what)
{
	const struct graph_tensor *t = what;

	for (unsigned i = 0; i < t->shape.rank; i++)
		serialise_int(to, 1, (int64_t)t->shape.dim[i]);
	serialise_int(to, 2, t->ints ? ONNX_INT64 : ONNX_FLOAT);
	if (t->ints)
		serialise_bytes(to, 9, t->ints, t->count * sizeof(*t->ints));
	else
		serialise_bytes(to, 9, t->floats, t->count * sizeof(*t->floats));
}

static void serialise_initialiser(struct serialiser *to, const void *what)
{
	const struct graph_value *value = what;

	serialise_text(to, 8, value->name);
	serialise_tensor(to, value->constant);
}

static void serialise_attribute(struct serialiser *to, const void *what)
{
	const struct graph_attribute *a = what;

	serialise_text(to, 1, a->name);
	if (a->kind == ONNX_A_FLOAT)
		serialise_float(to, 2, a->f);
	else if (a->kind == ONNX_A_INT)
		serialise_int(to, 3, a->i);
	else if (a->kind == ONNX_A_STRING)
		serialise_text(to, 4, a->s);
	else if (a->kind == ONNX_A_TENSOR)
		serialise_message(to, 5, serialise_tensor, a->t);
	for (size_t i = 0; a->kind == ONNX_A_FLOATS && i < a->t->count; i++)
		serialise_float(to, 7, a->t->floats[i]);
	for (size_t i = 0; a->kind == ONNX_A_INTS && i < a->t->count; i++)
		serialise_int(to, 8, a->t->ints[i]);
	serialise_int(to, 20, a->kind);
}

static void serialise_node(struct serialiser *to, const void *what)
{
	const struct graph_node *node = what;

	for (unsigned i = 0; i < node->n_in; i++)
		serialise_text(to, 1, node->in[i] ? node->in[i]->name : "");
	for (unsigned i = 0; i < node->n_out; i++)
		serialise_text(to, 2, node->out[i] ? node->out[i]->name : "");
	serialise_text(to, 3, node->name);
	serialise_text(to, 4, node->op);
	for (const struct graph_attribute *a = node->attributes; a; a = a->next)
		serialise_message(to, 5, serialise_attribute, a);
}

static void serialise_dimension(struct serialiser *to, const void *what)
{
	if (*(const size_t *)what)
		serialise_int(to, 1, (int64_t) * (const size_t *)what);
}

static void serialise_shape(struct serialiser *to, const void *what)
{
	const struct graph_shape *shape = what;

	for (unsigned i = 0; i < shape->rank; i++)
		serialise_message(to, 1, serialise_dimension, &shape->dim[i]);
}

static void serialise_tensor_type(struct serialiser *to, const void *what)
{
	const struct graph_shape *shape = what;

	serialise_int(to, 1, ONNX_FLOAT);
	if (shape->rank)
		serialise_message(to, 2, serialise_shape, shape);
}

static void serialise_type(struct serialiser *to, const void *what)
{
	serialise_message(to, 1, serialise_tensor_type, what);
}

static void serialise_end(struct serialiser *to, const void *what)
{
	const struct graph_value *value = what;

	serialise_text(to, 1, value->name);
	serialise_message(to, 2, serialise_type, &value->shape);
}

/* Each constant is written once, for its last reader. */
static void serialise_initialisers(struct serialiser *to, const struct graph *g)
{
	for (const struct graph_node *node = g->nodes; node; node = node->next) {
		for (unsigned i = 0; i < node->n_in; i++) {
			if (graph_constant_input(node, i) && node->in[i]->last_read == &node->in[i])
				serialise_message(to, 5, serialise_initialiser, node->in[i]);
		}
	}
}

static void serialise_graph(struct serialiser *to, const void *what)
{
	const struct graph *g = what;

	for (const struct graph_node *node = g->nodes; node; node = node->next)
		serialise_message(to, 1, serialise_node, node);
	serialise_text(to, 2, "recogniser");
	serialise_initialisers(to, g);
	serialise_message(to, 11, serialise_end, g->picture);
	serialise_message(to, 12, serialise_end, g->outputs[0]);
}

static void serialise_opset(struct serialiser *to, const void *what)
{
	serialise_int(to, 2, ((const struct graph *)what)->opset);
}

static void serialise_all(struct serialiser *to, const struct graph *g)
{
	/* The version of the format: any from 4 on has initialisers that are not inputs. */
	serialise_int(to, 1, g->opset < 19 ? 8 : 10);
	serialise_text(to, 2, "biomatch calibrate");
	serialise_message(to, 7, serialise_graph, g);
	serialise_message(to, 8, serialise_opset, g);
}

void serialise_model(struct graph *g)
{
	struct serialiser to = {0};

	for (struct graph_node *node = g->nodes; node; node = node->next) {
		for (unsigned i = 0; i < node->n_in; i++) {
			if (node->in[i])
				node->in[i]->last_read = &node->in[i];
		}
	}
	serialise_all(&to, g);
	if (to.len > NN_MAX_BYTES) {
		graph_fail(g, "it has %zu MiB in float32, and a recogniser may have %u",
			   to.len >> 20, NN_MAX_BYTES >> 20);
		return;
	}
	to = (struct serialiser){malloc(to.len), 0};
	if (!to.data) {
		g->error = BM_ENOMEM;
		return;
	}
	serialise_all(&to, g);
	g->result->file = to.data;
	g->result->len = to.len;
}
