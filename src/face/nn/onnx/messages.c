/* The numbers of fields are those of onnx.proto. */
#include "messages.h"

static struct onnx_list messages_list(struct bytes message, uint32_t number, unsigned width)
{
	return (struct onnx_list){.message = message, .number = number, .width = width};
}

static bool messages_next(bool *damaged, struct onnx_list *list, struct protobuf_field *out)
{
	while (!*damaged && list->message.len) {
		if (!protobuf_take_field(&list->message, out))
			*damaged = true;
		else if (out->number == list->number)
			return true;
	}
	return false;
}

bool onnx_next(bool *damaged, struct onnx_list *list, struct bytes *out)
{
	struct protobuf_field field;

	if (!messages_next(damaged, list, &field))
		return false;
	*damaged = field.wire != PROTOBUF_BYTES;
	*out = field.bytes;
	return !*damaged;
}

bool onnx_next_number(bool *damaged, struct onnx_list *list, uint64_t *out)
{
	struct protobuf_field field;

	while (!list->packed.len) {
		if (!messages_next(damaged, list, &field))
			return false;
		list->packed = field.bytes;
		if (field.wire != PROTOBUF_BYTES) {
			*damaged = protobuf_width(field.wire) != list->width;
			*out = field.value;
			return !*damaged;
		}
	}
	*damaged = *damaged || !protobuf_take_number(&list->packed, list->width, out);
	return !*damaged;
}

size_t onnx_count(bool *damaged, struct onnx_list list)
{
	size_t n = 0;

	for (struct protobuf_field field; messages_next(damaged, &list, &field);)
		n++;
	return n;
}

size_t onnx_count_numbers(bool *damaged, struct onnx_list list)
{
	size_t n = 0;

	for (uint64_t number; onnx_next_number(damaged, &list, &number);)
		n++;
	return n;
}

/* If a field is there several times, the last one counts. */
static struct bytes messages_bytes(bool *damaged, struct bytes message, uint32_t number)
{
	struct onnx_list list = messages_list(message, number, 0);
	struct bytes last = {0};

	while (onnx_next(damaged, &list, &last))
		continue;
	return last;
}

static uint64_t messages_number(bool *damaged, struct bytes message, uint32_t number,
				unsigned width)
{
	struct onnx_list list = messages_list(message, number, width);
	uint64_t last = 0;

	while (onnx_next_number(damaged, &list, &last))
		continue;
	return last;
}

static struct bytes messages_domain(bool *damaged, struct bytes message, uint32_t number)
{
	struct bytes domain = messages_bytes(damaged, message, number);

	if (onnx_is(domain, "ai.onnx"))
		domain.len = 0;
	return domain;
}

static void messages_add_dim(struct onnx_dims *dims, uint64_t size)
{
	if (dims->rank < ONNX_MAX_RANK)
		dims->dim[dims->rank] = size;
	dims->rank++;
}

struct onnx_model_message onnx_model_message(bool *damaged, struct bytes file)
{
	const struct bytes graph = messages_bytes(damaged, file, 7);
	struct onnx_list opsets = messages_list(file, 8, 0);
	struct onnx_model_message model = {
		.has_functions = onnx_count(damaged, messages_list(file, 25, 0)),
		.nodes = messages_list(graph, 1, 0),
		.tensors = messages_list(graph, 5, 0),
		.inputs = messages_list(graph, 11, 0),
		.outputs = messages_list(graph, 12, 0),
		.sparse_tensors = messages_list(graph, 15, 0),
	};

	if (onnx_count(damaged, messages_list(file, 7, 0)) != 1)
		*damaged = true;
	for (struct bytes opset; onnx_next(damaged, &opsets, &opset);) {
		if (messages_domain(damaged, opset, 1).len)
			model.has_other_domains = true;
		else
			model.opset = (int64_t)messages_number(damaged, opset, 2, 0);
	}
	return model;
}

struct onnx_node_message onnx_node_message(bool *damaged, struct bytes message)
{
	return (struct onnx_node_message){
		.inputs = messages_list(message, 1, 0),
		.outputs = messages_list(message, 2, 0),
		.name = messages_bytes(damaged, message, 3),
		.op = messages_bytes(damaged, message, 4),
		.attributes = messages_list(message, 5, 0),
		.domain = messages_domain(damaged, message, 7),
	};
}

struct onnx_attribute_message onnx_attribute_message(bool *damaged, struct bytes message)
{
	const uint32_t bits = (uint32_t)messages_number(damaged, message, 2, sizeof(float));
	struct onnx_attribute_message a = {
		.name = messages_bytes(damaged, message, 1),
		.i = (int64_t)messages_number(damaged, message, 3, 0),
		.s = messages_bytes(damaged, message, 4),
		.tensor = messages_bytes(damaged, message, 5),
		.floats = messages_list(message, 7, sizeof(float)),
		.ints = messages_list(message, 8, 0),
		.kind = (int64_t)messages_number(damaged, message, 20, 0),
	};

	memcpy(&a.f, &bits, sizeof(a.f));
	/* The oldest files do not state the kind. Its field has the next higher number. */
	for (uint32_t kind = ONNX_A_FLOAT; !a.kind && kind <= ONNX_A_STRINGS; kind++)
		a.kind = onnx_count(damaged, messages_list(message, kind + 1, 0)) ? kind : 0;
	return a;
}

static struct onnx_list messages_elements(struct bytes tensor, uint64_t type)
{
	if (type == ONNX_FLOAT)
		return messages_list(tensor, 4, sizeof(float));
	if (type == ONNX_DOUBLE)
		return messages_list(tensor, 10, sizeof(double));
	return messages_list(tensor, type == ONNX_INT64 ? 7 : 5, 0);
}

struct onnx_tensor_message onnx_tensor_message(bool *damaged, struct bytes message)
{
	struct onnx_list dims = messages_list(message, 1, 0),
			 entries = messages_list(message, 13, 0);
	struct onnx_tensor_message tensor = {
		.type = messages_number(damaged, message, 2, 0),
		.name = messages_bytes(damaged, message, 8),
		.raw = messages_bytes(damaged, message, 9),
		.is_external = messages_number(damaged, message, 14, 0),
	};

	tensor.elements = messages_elements(message, tensor.type);
	/* Packed floats are laid out as raw ones. */
	if (tensor.type == ONNX_FLOAT && !tensor.raw.len &&
	    onnx_count(damaged, tensor.elements) == 1)
		tensor.raw = messages_bytes(&(bool){false}, message, tensor.elements.number);
	for (uint64_t size; onnx_next_number(damaged, &dims, &size);)
		messages_add_dim(&tensor.dims, size);
	for (struct bytes entry; onnx_next(damaged, &entries, &entry);) {
		const struct bytes key = messages_bytes(damaged, entry, 1);

		if (onnx_is(key, "location"))
			tensor.location = messages_bytes(damaged, entry, 2);
		else if (onnx_is(key, "offset"))
			tensor.offset = messages_bytes(damaged, entry, 2);
	}
	return tensor;
}

struct bytes onnx_sparse_name(bool *damaged, struct bytes message)
{
	return onnx_tensor_message(damaged, messages_bytes(damaged, message, 1)).name;
}

struct onnx_end_message onnx_end_message(bool *damaged, struct bytes message)
{
	const struct bytes type = messages_bytes(damaged, messages_bytes(damaged, message, 2), 1);
	struct onnx_list dims = messages_list(messages_bytes(damaged, type, 2), 1, 0);
	struct onnx_end_message end = {.name = messages_bytes(damaged, message, 1),
				       .type = messages_number(damaged, type, 1, 0)};

	for (struct bytes dim; onnx_next(damaged, &dims, &dim);)
		messages_add_dim(&end.dims, messages_number(damaged, dim, 1, 0));
	return end;
}
