#include "onnx.h"

#include <stdarg.h>
#include <stdio.h>

/* The wire types of protobuf that ONNX uses. */
enum wire { WIRE_VARINT = 0, WIRE_FIXED64 = 1, WIRE_BYTES = 2, WIRE_FIXED32 = 5 };

struct wire_field {
	uint64_t number;
	enum wire wire;
	uint64_t value;     /* of a varint or a fixed one */
	struct bytes bytes; /* of a string, a message or packed numbers */
};

/* How one field of a message is read into its struct. */
typedef int wire_reader(struct onnx_reader *reader, const struct wire_field *field, void *to);

int onnx_fail(struct onnx_reader *reader, int code, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(reader->message, NN_MESSAGE_LEN, format, args);
	va_end(args);
	return code;
}

static int wire_damaged(struct onnx_reader *reader)
{
	return onnx_fail(reader, BM_EPACK, "the file is not ONNX, or is damaged");
}

static bool wire_varint(struct bytes *in, uint64_t *out)
{
	uint64_t value = 0;

	for (unsigned shift = 0; shift < 64 && in->len; shift += 7) {
		uint8_t byte = *in->data++;

		in->len--;
		value |= (uint64_t)(byte & 0x7f) << shift;
		if (!(byte & 0x80)) {
			*out = value;
			return true;
		}
	}
	return false;
}

static bool wire_take(struct bytes *in, uint64_t len, struct bytes *out)
{
	if (len > in->len)
		return false;
	*out = (struct bytes){in->data, (size_t)len};
	in->data += len;
	in->len -= (size_t)len;
	return true;
}

static bool wire_fixed(struct bytes *in, size_t len, uint64_t *out)
{
	struct bytes bytes;

	*out = 0;
	if (!wire_take(in, len, &bytes))
		return false;
	memcpy(out, bytes.data, len);
	return true;
}

static bool wire_next(struct bytes *in, struct wire_field *out)
{
	uint64_t key, len;

	*out = (struct wire_field){0};
	if (!wire_varint(in, &key) || !(key >> 3))
		return false;
	out->number = key >> 3;
	out->wire = (enum wire)(key & 7);
	switch (out->wire) {
	case WIRE_VARINT:
		return wire_varint(in, &out->value);
	case WIRE_FIXED64:
		return wire_fixed(in, 8, &out->value);
	case WIRE_FIXED32:
		return wire_fixed(in, 4, &out->value);
	case WIRE_BYTES:
		return wire_varint(in, &len) && wire_take(in, len, &out->bytes);
	}
	return false;
}

/* Every field of a message, in the order of the file. */
static int wire_read(struct onnx_reader *reader, struct bytes message, wire_reader *read, void *to)
{
	struct wire_field field;

	while (message.len) {
		int error = wire_next(&message, &field) ? read(reader, &field, to)
							: wire_damaged(reader);

		if (error)
			return error;
	}
	return 0;
}

/* Whether a field is what its number promises. */
static int wire_expect(struct onnx_reader *reader, const struct wire_field *field, enum wire wire)
{
	return field->wire == wire ? 0 : wire_damaged(reader);
}

/* How many fields of this number a message has, for an array of them; more than max are refused. */
static int wire_count(struct onnx_reader *reader, struct bytes message, uint64_t number,
		      unsigned max, const char *what, unsigned *out)
{
	struct wire_field field;

	*out = 0;
	while (message.len) {
		if (!wire_next(&message, &field))
			return wire_damaged(reader);
		if (field.number == number && ++*out > max)
			return onnx_fail(reader, BM_EINVAL, "it has more than %u %s", max, what);
	}
	return 0;
}

/* An array for every field of this number. */
static int wire_array(struct onnx_reader *reader, struct bytes message, uint64_t number,
		      unsigned max, const char *what, size_t size, void *out)
{
	unsigned n;
	int error = wire_count(reader, message, number, max, what, &n);

	if (error)
		return error;
	*(void **)out = nn_alloc(reader->space, n * size);
	return *(void **)out ? 0 : BM_ENOMEM;
}

static int read_dim(struct onnx_reader *reader, uint64_t value, unsigned *rank, uint32_t *dim)
{
	if (*rank == ONNX_MAX_RANK)
		return onnx_fail(reader, BM_EINVAL, "a tensor has more than %d dimensions",
				 ONNX_MAX_RANK);
	if (value > NN_MAX_BYTES)
		return onnx_fail(reader, BM_EINVAL, "a tensor is too large");
	dim[(*rank)++] = (uint32_t)value;
	return 0;
}

static int read_dims(struct onnx_reader *reader, const struct wire_field *field,
		     struct onnx_tensor *tensor)
{
	struct bytes packed = field->bytes;
	uint64_t value;
	int error = 0;

	if (field->wire == WIRE_VARINT)
		return read_dim(reader, field->value, &tensor->rank, tensor->dim);
	if (field->wire != WIRE_BYTES)
		return wire_damaged(reader);
	while (!error && packed.len)
		error = wire_varint(&packed, &value)
				? read_dim(reader, value, &tensor->rank, tensor->dim)
				: wire_damaged(reader);
	return error;
}

/* Integers that are stored as packed varints, made raw. */
static int onnx_read_varints(struct onnx_reader *reader, struct bytes packed,
			     struct onnx_tensor *tensor)
{
	uint64_t *values = nn_alloc(reader->space, packed.len * sizeof(*values));
	size_t n = 0;

	if (!values)
		return BM_ENOMEM;
	while (packed.len) {
		if (tensor->data.len || !wire_varint(&packed, &values[n++]))
			return wire_damaged(reader);
	}
	tensor->data = (struct bytes){(const uint8_t *)values, n * sizeof(*values)};
	return 0;
}

static int read_tensor_field(struct onnx_reader *reader, const struct wire_field *field, void *to)
{
	struct onnx_tensor *tensor = to;
	int error;

	switch (field->number) {
	case 1:
		return read_dims(reader, field, tensor);
	case 2:
		if (field->value != ONNX_FLOAT && field->value != ONNX_INT64)
			return onnx_fail(reader, BM_EINVAL,
					 "a tensor is neither of float nor of int64");
		tensor->type = (enum onnx_type)field->value;
		return wire_expect(reader, field, WIRE_VARINT);
	case 8:
		tensor->name = field->bytes;
		return wire_expect(reader, field, WIRE_BYTES);
	case 4: /* packed floats are laid out as raw ones */
	case 9:
		error = wire_expect(reader, field, WIRE_BYTES);
		if (!error && tensor->data.len)
			error = wire_damaged(reader);
		tensor->data = field->bytes;
		return error;
	case 7:
		return field->wire == WIRE_BYTES && tensor->type == ONNX_INT64
			       ? onnx_read_varints(reader, field->bytes, tensor)
			       : wire_damaged(reader);
	case 13: /* where the data is, if not here */
	case 14:
		if (field->value || field->bytes.len)
			return onnx_fail(reader, BM_EINVAL,
					 "its weights are in other files; save it as one file");
		return 0;
	case 12: /* remarks */
	case 16:
		return 0;
	default:
		return onnx_fail(reader, BM_EINVAL, "a tensor is stored in a way that is not read");
	}
}

static int read_tensor(struct onnx_reader *reader, const struct wire_field *field,
		       struct onnx_tensor *tensor)
{
	int error = wire_expect(reader, field, WIRE_BYTES);

	if (!error)
		error = wire_read(reader, field->bytes, read_tensor_field, tensor);
	if (error)
		return error;
	tensor->count = 1;
	for (unsigned i = 0; i < tensor->rank; i++) {
		tensor->count *= tensor->dim[i];
		if (tensor->count > NN_MAX_BYTES)
			return wire_damaged(reader);
	}
	if (!tensor->type ||
	    tensor->data.len != tensor->count * (tensor->type == ONNX_FLOAT ? 4 : 8))
		return wire_damaged(reader);
	return 0;
}

static int read_ints(struct onnx_reader *reader, const struct wire_field *field,
		     struct onnx_attribute *attribute)
{
	struct bytes packed = field->bytes;
	uint64_t value = field->value;

	if (field->wire != WIRE_VARINT && field->wire != WIRE_BYTES)
		return wire_damaged(reader);
	do {
		if (field->wire == WIRE_BYTES && !wire_varint(&packed, &value))
			return wire_damaged(reader);
		if (attribute->n_ints == ONNX_MAX_INTS)
			return onnx_fail(reader, BM_EINVAL, "an attribute has more than %d numbers",
					 ONNX_MAX_INTS);
		attribute->ints[attribute->n_ints++] = (int64_t)value;
	} while (packed.len);
	return 0;
}

static int read_attribute_field(struct onnx_reader *reader, const struct wire_field *field,
				void *to)
{
	struct onnx_attribute *attribute = to;
	struct onnx_tensor *tensor;
	uint32_t bits = (uint32_t)field->value;

	switch (field->number) {
	case 1:
		attribute->name = field->bytes;
		return wire_expect(reader, field, WIRE_BYTES);
	case 2:
		memcpy(&attribute->f, &bits, sizeof(bits));
		return wire_expect(reader, field, WIRE_FIXED32);
	case 3:
		attribute->i = (int64_t)field->value;
		return wire_expect(reader, field, WIRE_VARINT);
	case 4:
		attribute->s = field->bytes;
		return wire_expect(reader, field, WIRE_BYTES);
	case 5:
		tensor = nn_alloc(reader->space, sizeof(*tensor));
		attribute->t = tensor;
		return tensor ? read_tensor(reader, field, tensor) : BM_ENOMEM;
	case 8:
		return read_ints(reader, field, attribute);
	case 13:
	case 20:
		return 0;
	default:
		return onnx_fail(reader, BM_EINVAL, "an attribute is of a kind that is not read");
	}
}

static int read_node_field(struct onnx_reader *reader, const struct wire_field *field, void *to)
{
	struct onnx_node *node = to;
	int error = wire_expect(reader, field, WIRE_BYTES);

	if (error)
		return error;
	switch (field->number) {
	case 1:
		node->inputs[node->n_inputs++] = field->bytes;
		return 0;
	case 2:
		node->outputs[node->n_outputs++] = field->bytes;
		return 0;
	case 3:
		node->name = field->bytes;
		return 0;
	case 4:
		node->op = field->bytes;
		return 0;
	case 5:
		return wire_read(reader, field->bytes, read_attribute_field,
				 &node->attributes[node->n_attributes++]);
	case 7:
		return field->bytes.len ? onnx_fail(reader, BM_EINVAL,
						    "it has operators that are not ONNX's")
					: 0;
	default:
		return 0;
	}
}

static int read_node(struct onnx_reader *reader, const struct wire_field *field,
		     struct onnx_node *node)
{
	int error = wire_expect(reader, field, WIRE_BYTES);

	if (!error)
		error = wire_array(reader, field->bytes, 1, ONNX_MAX_ENDS, "inputs of a node",
				   sizeof(*node->inputs), &node->inputs);
	if (!error)
		error = wire_array(reader, field->bytes, 2, ONNX_MAX_ENDS, "outputs of a node",
				   sizeof(*node->outputs), &node->outputs);
	if (!error)
		error = wire_array(reader, field->bytes, 5, ONNX_MAX_ENDS, "attributes of a node",
				   sizeof(*node->attributes), &node->attributes);
	return error ? error : wire_read(reader, field->bytes, read_node_field, node);
}

/*
 * The shape of an input lies four messages deep: its type, the tensor's type, the shape, the
 * dimension. An open dimension stays 0.
 */
static int onnx_read_dimension(struct onnx_reader *reader, const struct wire_field *field, void *to)
{
	uint32_t *dim = to;
	unsigned rank = 0;

	if (field->number != 1)
		return 0; /* a name, which leaves the size open */
	return field->wire == WIRE_VARINT ? read_dim(reader, field->value, &rank, dim)
					  : wire_damaged(reader);
}

static int read_shape(struct onnx_reader *reader, const struct wire_field *field, void *to)
{
	struct onnx_end *end = to;
	int error = wire_expect(reader, field, WIRE_BYTES);

	if (error || field->number != 1)
		return error;
	error = read_dim(reader, 0, &end->rank, end->dim);
	return error ? error
		     : wire_read(reader, field->bytes, onnx_read_dimension,
				 &end->dim[end->rank - 1]);
}

static int read_tensor_type(struct onnx_reader *reader, const struct wire_field *field, void *to)
{
	if (field->number == 1 && (field->wire != WIRE_VARINT || field->value != ONNX_FLOAT))
		return onnx_fail(reader, BM_EINVAL, "an input or output is not of float");
	if (field->number != 2)
		return 0;
	return field->wire == WIRE_BYTES ? wire_read(reader, field->bytes, read_shape, to)
					 : wire_damaged(reader);
}

static int read_type(struct onnx_reader *reader, const struct wire_field *field, void *to)
{
	if (field->number != 1)
		return 0;
	return field->wire == WIRE_BYTES ? wire_read(reader, field->bytes, read_tensor_type, to)
					 : wire_damaged(reader);
}

static int read_end(struct onnx_reader *reader, const struct wire_field *field, void *to)
{
	struct onnx_end *end = to;

	if (field->number > 2)
		return 0;
	if (field->wire != WIRE_BYTES)
		return wire_damaged(reader);
	if (field->number == 2)
		return wire_read(reader, field->bytes, read_type, end);
	end->name = field->bytes;
	return 0;
}

static int read_graph_field(struct onnx_reader *reader, const struct wire_field *field, void *to)
{
	struct onnx_graph *graph = to;
	int error = wire_expect(reader, field, WIRE_BYTES);

	if (error)
		return error;
	switch (field->number) {
	case 1:
		return read_node(reader, field, &graph->nodes[graph->n_nodes++]);
	case 5:
		return read_tensor(reader, field, &graph->tensors[graph->n_tensors++]);
	case 11:
		return wire_read(reader, field->bytes, read_end, &graph->inputs[graph->n_inputs++]);
	case 12:
		return wire_read(reader, field->bytes, read_end,
				 &graph->outputs[graph->n_outputs++]);
	case 15:
		return onnx_fail(reader, BM_EINVAL, "it has sparse tensors");
	default:
		return 0;
	}
}

static int read_graph(struct onnx_reader *reader, const struct wire_field *field,
		      struct onnx_graph *graph)
{
	int error = wire_expect(reader, field, WIRE_BYTES);

	if (!error && graph->nodes)
		return wire_damaged(reader);
	if (!error)
		error = wire_array(reader, field->bytes, 1, ONNX_MAX_NODES, "nodes",
				   sizeof(*graph->nodes), &graph->nodes);
	if (!error)
		error = wire_array(reader, field->bytes, 5, ONNX_MAX_TENSORS, "tensors",
				   sizeof(*graph->tensors), &graph->tensors);
	if (!error)
		error = wire_array(reader, field->bytes, 11, ONNX_MAX_TENSORS, "inputs",
				   sizeof(*graph->inputs), &graph->inputs);
	if (!error)
		error = wire_array(reader, field->bytes, 12, ONNX_MAX_NODES, "outputs",
				   sizeof(*graph->outputs), &graph->outputs);
	return error ? error : wire_read(reader, field->bytes, read_graph_field, graph);
}

static int read_operators(struct onnx_reader *reader, const struct wire_field *field, void *to)
{
	struct onnx_graph *graph = to;

	if (field->number == 1 && field->bytes.len)
		return onnx_fail(reader, BM_EINVAL, "it has operators that are not ONNX's");
	if (field->number == 2) {
		graph->version = (int64_t)field->value;
		return wire_expect(reader, field, WIRE_VARINT);
	}
	return 0;
}

static int read_model_field(struct onnx_reader *reader, const struct wire_field *field, void *to)
{
	switch (field->number) {
	case 7:
		return read_graph(reader, field, to);
	case 8:
		return field->wire == WIRE_BYTES
			       ? wire_read(reader, field->bytes, read_operators, to)
			       : wire_damaged(reader);
	case 25:
		return onnx_fail(reader, BM_EINVAL, "it has functions");
	default:
		return 0;
	}
}

int onnx_read(struct onnx_reader *reader, struct bytes file, struct onnx_graph *out)
{
	int error;

	*out = (struct onnx_graph){0};
	if (file.len > NN_MAX_BYTES)
		return onnx_fail(reader, BM_EINVAL, "the file has more than %u MiB",
				 NN_MAX_BYTES >> 20);
	error = wire_read(reader, file, read_model_field, out);
	return error || out->nodes ? error : wire_damaged(reader);
}

const struct onnx_attribute *onnx_find_attribute(const struct onnx_node *node, const char *name)
{
	for (unsigned i = 0; i < node->n_attributes; i++) {
		if (onnx_is(node->attributes[i].name, name))
			return &node->attributes[i];
	}
	return NULL;
}
