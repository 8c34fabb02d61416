#include "onnx.h"

#include <stdarg.h>
#include <stdio.h>

/* The first failure is kept, and ends every list. */
struct plain {
	struct onnx_reader *reader;
	bool ended; /* without an error, the file is damaged */
	int error;
};

#define PLAIN_REFUSE_IF(p, condition, ...)                                                         \
	do {                                                                                       \
		if ((condition) && !(p)->ended)                                                    \
			*(p) = (struct plain){(p)->reader, true,                                   \
					      onnx_fail((p)->reader, BM_EINVAL, __VA_ARGS__)};     \
	} while (0)

int onnx_fail(struct onnx_reader *reader, int code, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(reader->message, NN_MESSAGE_LEN, format, args);
	va_end(args);
	return code;
}

/* Returns NULL after a failure. */
static void *plain_alloc(struct plain *p, size_t size)
{
	void *memory = p->ended ? NULL : nn_alloc(p->reader->space, size);

	if (!memory && !p->ended)
		*p = (struct plain){p->reader, true, BM_ENOMEM};
	return memory;
}

/* Returns an array with an element for each message of the list. */
static void *plain_list(struct plain *p, struct onnx_list list, unsigned max, const char *what,
			void (*read)(struct plain *p, struct bytes message, void *to), size_t size,
			unsigned *n)
{
	const size_t count = onnx_count(&p->ended, list);
	char *array;

	PLAIN_REFUSE_IF(p, count > max, "it has more than %u %s", max, what);
	array = plain_alloc(p, count * size);
	for (struct bytes message; array && onnx_next(&p->ended, &list, &message);)
		read(p, message, array + (*n)++ * size);
	return array;
}

static unsigned plain_dims(struct plain *p, const struct onnx_dims *dims, uint32_t *out)
{
	PLAIN_REFUSE_IF(p, dims->rank > ONNX_MAX_RANK, "a tensor has more than %d dimensions",
			ONNX_MAX_RANK);
	for (size_t i = 0; i < ONNX_MAX_RANK; i++) {
		PLAIN_REFUSE_IF(p, dims->dim[i] > NN_MAX_BYTES, "a tensor is too large");
		out[i] = (uint32_t)dims->dim[i];
	}
	return p->ended ? 0 : (unsigned)dims->rank;
}

static struct bytes plain_make_raw(struct plain *p, struct onnx_list elements, size_t width)
{
	uint8_t *raw = plain_alloc(p, onnx_count_numbers(&p->ended, elements) * width);
	size_t len = 0;

	for (uint64_t bits; raw && onnx_next_number(&p->ended, &elements, &bits); len += width)
		memcpy(raw + len, &bits, width);
	return (struct bytes){raw, len};
}

static void plain_tensor(struct plain *p, struct bytes message, void *to)
{
	const struct onnx_tensor_message m = onnx_tensor_message(&p->ended, message);
	const size_t width = m.type == ONNX_FLOAT ? sizeof(float) : sizeof(int64_t);
	struct onnx_tensor *tensor = to;

	PLAIN_REFUSE_IF(p, m.type && m.type != ONNX_FLOAT && m.type != ONNX_INT64,
			"a tensor is neither of float nor of int64");
	PLAIN_REFUSE_IF(p, m.is_external, "its weights are in other files; save it as one file");
	*tensor = (struct onnx_tensor){.name = m.name, .type = (enum onnx_type)m.type, .count = 1};
	tensor->rank = plain_dims(p, &m.dims, tensor->dim);
	tensor->data = m.raw.len ? m.raw : plain_make_raw(p, m.elements, width);
	for (unsigned i = 0; i < tensor->rank && tensor->count <= NN_MAX_BYTES; i++)
		tensor->count *= tensor->dim[i];
	if (!m.type || tensor->count > NN_MAX_BYTES || tensor->data.len != tensor->count * width)
		p->ended = true;
}

static void plain_attribute(struct plain *p, struct bytes message, void *to)
{
	struct onnx_attribute_message m = onnx_attribute_message(&p->ended, message);
	struct onnx_tensor *tensor = m.tensor.len ? plain_alloc(p, sizeof(*tensor)) : NULL;
	struct onnx_attribute *a = to;

	PLAIN_REFUSE_IF(p, m.kind > ONNX_A_TENSOR && m.kind != ONNX_A_INTS,
			"an attribute is of a kind that is not read");
	PLAIN_REFUSE_IF(p, onnx_count_numbers(&p->ended, m.ints) > ONNX_MAX_INTS,
			"an attribute has more than %d numbers", ONNX_MAX_INTS);
	*a = (struct onnx_attribute){.name = m.name, .f = m.f, .i = m.i, .s = m.s, .t = tensor};
	for (uint64_t number; onnx_next_number(&p->ended, &m.ints, &number);)
		a->ints[a->n_ints++] = (int64_t)number;
	if (tensor)
		plain_tensor(p, m.tensor, tensor);
}

static void plain_name(struct plain *p, struct bytes name, void *to)
{
	(void)p;
	*(struct bytes *)to = name;
}

static void plain_node(struct plain *p, struct bytes message, void *to)
{
	const struct onnx_node_message m = onnx_node_message(&p->ended, message);
	struct onnx_node *node = to;

	PLAIN_REFUSE_IF(p, m.domain.len, "it has operators that are not ONNX's");
	*node = (struct onnx_node){.name = m.name, .op = m.op};
	node->inputs = plain_list(p, m.inputs, ONNX_MAX_ENDS, "inputs of a node", plain_name,
				  sizeof(*node->inputs), &node->n_inputs);
	node->outputs = plain_list(p, m.outputs, ONNX_MAX_ENDS, "outputs of a node", plain_name,
				   sizeof(*node->outputs), &node->n_outputs);
	node->attributes =
		plain_list(p, m.attributes, ONNX_MAX_ENDS, "attributes of a node", plain_attribute,
			   sizeof(*node->attributes), &node->n_attributes);
}

static void plain_end(struct plain *p, struct bytes message, void *to)
{
	const struct onnx_end_message m = onnx_end_message(&p->ended, message);
	struct onnx_end *end = to;

	PLAIN_REFUSE_IF(p, m.type && m.type != ONNX_FLOAT, "an input or output is not of float");
	end->name = m.name;
	end->rank = plain_dims(p, &m.dims, end->dim);
}

int onnx_read(struct onnx_reader *reader, struct bytes file, struct onnx_graph *out)
{
	struct plain p = {.reader = reader};
	struct onnx_model_message m;

	PLAIN_REFUSE_IF(&p, file.len > NN_MAX_BYTES, "the file has more than %u MiB",
			NN_MAX_BYTES >> 20);
	m = onnx_model_message(&p.ended, file);
	*out = (struct onnx_graph){.version = m.opset};
	out->nodes = plain_list(&p, m.nodes, ONNX_MAX_NODES, "nodes", plain_node,
				sizeof(*out->nodes), &out->n_nodes);
	out->tensors = plain_list(&p, m.tensors, ONNX_MAX_TENSORS, "tensors", plain_tensor,
				  sizeof(*out->tensors), &out->n_tensors);
	out->inputs = plain_list(&p, m.inputs, ONNX_MAX_TENSORS, "inputs", plain_end,
				 sizeof(*out->inputs), &out->n_inputs);
	out->outputs = plain_list(&p, m.outputs, ONNX_MAX_NODES, "outputs", plain_end,
				  sizeof(*out->outputs), &out->n_outputs);
	PLAIN_REFUSE_IF(&p, onnx_count(&p.ended, m.sparse_tensors), "it has sparse tensors");
	PLAIN_REFUSE_IF(&p, m.has_other_domains, "it has operators that are not ONNX's");
	PLAIN_REFUSE_IF(&p, m.has_functions, "it has functions");
	if (p.ended && !p.error)
		return onnx_fail(reader, BM_EPACK, "the file is not ONNX, or is damaged");
	return p.error;
}

const struct onnx_attribute *onnx_find_attribute(const struct onnx_node *node, const char *name)
{
	for (unsigned i = 0; i < node->n_attributes; i++) {
		if (onnx_is(node->attributes[i].name, name))
			return &node->attributes[i];
	}
	return NULL;
}
