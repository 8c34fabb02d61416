/* Reads constants of every usual type, from the network's file or from files beside it. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/parse.h"
#include "graph.h"

struct graph_file {
	struct graph_file *next;
	const char *location;
	uint8_t *data;
	size_t len;
};

static const unsigned tensor_bits[] = {
	[ONNX_FLOAT] = 32,   [ONNX_UINT8] = 8,   [ONNX_INT8] = 8,      [ONNX_UINT16] = 16,
	[ONNX_INT16] = 16,   [ONNX_INT32] = 32,  [ONNX_INT64] = 64,    [ONNX_BOOL] = 8,
	[ONNX_FLOAT16] = 16, [ONNX_DOUBLE] = 64, [ONNX_BFLOAT16] = 16, [ONNX_UINT4] = 4,
	[ONNX_INT4] = 4,
};

static float tensor_from_bits(uint32_t bits)
{
	float number;

	memcpy(&number, &bits, sizeof(number));
	return number;
}

static float tensor_from_half(uint16_t bits)
{
	const int exponent = bits >> 10 & 31, fraction = bits & 1023;
	float size = ldexpf((float)(exponent ? 1024 + fraction : 2 * fraction), exponent - 25);

	if (exponent == 31)
		size = fraction ? NAN : INFINITY;
	return bits >> 15 ? -size : size;
}

static float tensor_decode(int64_t type, uint64_t bits)
{
	double wide;

	switch (type) {
	case ONNX_FLOAT:
		return tensor_from_bits((uint32_t)bits);
	case ONNX_BFLOAT16:
		return tensor_from_bits((uint32_t)bits << 16);
	case ONNX_FLOAT16:
		return tensor_from_half((uint16_t)bits);
	case ONNX_DOUBLE:
		memcpy(&wide, &bits, sizeof(wide));
		return (float)wide;
	case ONNX_INT4:
		return (float)((int)((bits & 15) ^ 8) - 8);
	case ONNX_UINT4:
		return (float)(bits & 15);
	case ONNX_INT8:
		return (int8_t)bits;
	case ONNX_INT16:
		return (int16_t)bits;
	default:
		return (uint16_t)bits;
	}
}

/* Fills the tensor from numbers of which each holds one element, or two of four bits. */
static void tensor_fill(struct graph *g, struct graph_tensor *tensor, struct onnx_list numbers)
{
	const unsigned each = tensor_bits[tensor->type] == 4 ? 2 : 1;
	uint64_t bits = 0;

	for (size_t i = 0; i < tensor->count; i++, bits >>= 4) {
		if (i % each == 0 && !onnx_next_number(&g->is_damaged, &numbers, &bits)) {
			g->is_damaged = true;
			return;
		}
		if (tensor->ints)
			tensor->ints[i] =
				tensor->type == ONNX_INT32 ? (int32_t)bits : (int64_t)bits;
		else
			tensor->floats[i] = tensor_decode(tensor->type, bits);
	}
	if (onnx_next_number(&g->is_damaged, &numbers, &bits))
		g->is_damaged = true;
}

static const struct graph_file *tensor_open_file(struct graph *g, const char *location)
{
	struct graph_file *file = g->files;

	while (file && strcmp(file->location, location) != 0)
		file = file->next;
	if (file)
		return file;
	if (!*location || *location == '/' || strstr(graph_format(g, "/%s/", location), "/../") ||
	    strlen(location) >= IMPORT_NAME_LEN)
		graph_fail(g, "its weights are in \"%.200s\", which is not below its folder",
			   location);
	file = graph_alloc(g, sizeof(*file));
	if (!file)
		return NULL;
	g->error = g->source->read(g->source->ctx, location, &file->data, &file->len);
	if (g->error)
		return NULL;
	file->location = location;
	file->next = g->files;
	g->files = file;
	graph_note(g, IMPORT_JOINED);
	return file;
}

void tensor_close_files(struct graph *g)
{
	for (; g->files; g->files = g->files->next)
		free(g->files->data);
}

/* Returns the len bytes that the entries of external_data name. */
static struct bytes tensor_find_external(struct graph *g, const struct onnx_tensor_message *message,
					 size_t len)
{
	const char *location = graph_text(g, message->location);
	const struct graph_file *file;
	uint64_t offset = 0;

	if (message->offset.len &&
	    parse_uint(graph_text(g, message->offset), 0, INT64_MAX, &offset))
		g->is_damaged = true;
	file = g->error ? NULL : tensor_open_file(g, location);
	if (file && offset <= file->len && len <= file->len - offset)
		return (struct bytes){file->data + offset, len};
	graph_fail(g, "%.200s ends before its weights do; copy or download that file again",
		   location);
	return (struct bytes){0};
}

static void tensor_parse_elements(struct graph *g, const struct onnx_tensor_message *message,
				  struct graph_tensor *tensor)
{
	const unsigned bits = tensor_bits[tensor->type];
	const size_t len = (tensor->count * bits + 7) / 8;
	const struct bytes raw =
		message->is_external ? tensor_find_external(g, message, len) : message->raw;

	if (g->error)
		return;
	if (tensor->type == ONNX_FLOAT && len && raw.len == len)
		memcpy(tensor->floats, raw.data, len);
	else if (raw.len)
		tensor_fill(g, tensor, (struct onnx_list){.packed = raw, .width = (bits + 7) / 8});
	else
		tensor_fill(g, tensor, message->elements);
}

struct graph_tensor *tensor_parse(struct graph *g, const struct onnx_tensor_message *message,
				  const char **why)
{
	const uint64_t type = message->type;
	struct graph_shape shape = {0};
	struct graph_tensor *tensor;

	if (type >= sizeof(tensor_bits) / sizeof(tensor_bits[0]) || !tensor_bits[type]) {
		*why = graph_format(g,
				    "has ONNX's element type %u%s; use a float32, float16 or int8 "
				    "export",
				    (unsigned)type, type >= 17 && type <= 20 ? " (float8)" : "");
		return NULL;
	}
	if (message->dims.rank > ONNX_MAX_RANK) {
		*why = graph_format(g, "has more than %d dimensions", ONNX_MAX_RANK);
		return NULL;
	}
	for (; shape.rank < message->dims.rank; shape.rank++)
		shape.dim[shape.rank] = message->dims.dim[shape.rank];
	tensor = graph_tensor_new(g, (int64_t)type, shape);
	if (tensor)
		tensor_parse_elements(g, message, tensor);
	if (type != ONNX_FLOAT && graph_is_float_type((int64_t)type))
		graph_note(g, IMPORT_WIDENED);
	return g->error ? NULL : tensor;
}

struct graph_tensor *tensor_parse_list(struct graph *g, struct onnx_list list, enum onnx_type type)
{
	const struct graph_shape shape = {1, {onnx_count_numbers(&g->is_damaged, list)}};
	struct graph_tensor *tensor = graph_tensor_new(g, type, shape);

	if (tensor)
		tensor_fill(g, tensor, list);
	return tensor;
}
