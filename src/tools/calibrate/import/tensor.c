/* Reads constants of every usual type, from the network's file or from files beside it. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/parse.h"
#include "parse.h"

struct graph_file {
	struct graph_file *next;
	const char *location;
	uint8_t *data;
	size_t len;
};

static const struct tensor_format {
	unsigned bits;
	/* The field with the elements if there is no raw_data, and its width (parse_numbers). */
	unsigned field, width;
} tensor_formats[] = {
	[GRAPH_FLOAT] = {32, 4, 4},   [GRAPH_UINT8] = {8, 5, 0},     [GRAPH_INT8] = {8, 5, 0},
	[GRAPH_UINT16] = {16, 5, 0},  [GRAPH_INT16] = {16, 5, 0},    [GRAPH_INT32] = {32, 5, 0},
	[GRAPH_INT64] = {64, 7, 0},   [GRAPH_BOOL] = {8, 5, 0},      [GRAPH_FLOAT16] = {16, 5, 0},
	[GRAPH_DOUBLE] = {64, 10, 8}, [GRAPH_BFLOAT16] = {16, 5, 0}, [GRAPH_UINT4] = {4, 5, 0},
	[GRAPH_INT4] = {4, 5, 0},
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
	case GRAPH_FLOAT:
		return tensor_from_bits((uint32_t)bits);
	case GRAPH_BFLOAT16:
		return tensor_from_bits((uint32_t)bits << 16);
	case GRAPH_FLOAT16:
		return tensor_from_half((uint16_t)bits);
	case GRAPH_DOUBLE:
		memcpy(&wide, &bits, sizeof(wide));
		return (float)wide;
	case GRAPH_INT4:
		return (float)((int)((bits & 15) ^ 8) - 8);
	case GRAPH_UINT4:
		return (float)(bits & 15);
	case GRAPH_INT8:
		return (int8_t)bits;
	case GRAPH_INT16:
		return (int16_t)bits;
	default:
		return (uint16_t)bits;
	}
}

/* Fills the tensor from numbers of which each holds one element, or two of four bits. */
static void tensor_fill(struct graph *g, struct graph_tensor *tensor, struct parse_numbers numbers)
{
	const unsigned each = tensor_formats[tensor->type].bits == 4 ? 2 : 1;
	uint64_t bits = 0;

	for (size_t i = 0; i < tensor->count; i++, bits >>= 4) {
		if (i % each == 0 && !parse_next_number(g, &numbers, &bits)) {
			parse_damaged(g);
			return;
		}
		if (tensor->ints)
			tensor->ints[i] =
				tensor->type == GRAPH_INT32 ? (int32_t)bits : (int64_t)bits;
		else
			tensor->floats[i] = tensor_decode(tensor->type, bits);
	}
	if (parse_next_number(g, &numbers, &bits))
		parse_damaged(g);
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
static struct bytes tensor_find_external(struct graph *g, struct bytes message, size_t len)
{
	const struct graph_file *file;
	const char *location = "";
	struct parse_field field;
	uint64_t offset = 0;

	while (parse_next(g, &message, &field)) {
		const struct bytes entry = field.number == 13 ? field.bytes : (struct bytes){0};
		const char *key = graph_text(g, parse_find(g, entry, 1).bytes);
		const char *text = graph_text(g, parse_find(g, entry, 2).bytes);

		if (!strcmp(key, "location"))
			location = text;
		else if (!strcmp(key, "offset") && parse_uint(text, 0, INT64_MAX, &offset))
			parse_damaged(g);
	}
	file = g->error ? NULL : tensor_open_file(g, location);
	if (file && offset <= file->len && len <= file->len - offset)
		return (struct bytes){file->data + offset, len};
	graph_fail(g, "%.200s ends before its weights do; copy or download that file again",
		   location);
	return (struct bytes){0};
}

static bool tensor_parse_shape(struct graph *g, struct bytes message, struct graph_shape *out)
{
	struct parse_numbers dims = {.message = message, .number = 1};
	uint64_t size;

	while (parse_next_number(g, &dims, &size)) {
		if (out->rank == GRAPH_MAX_RANK)
			return false;
		out->dim[out->rank++] = size;
	}
	return true;
}

static void tensor_parse_elements(struct graph *g, struct bytes message,
				  struct graph_tensor *tensor)
{
	const struct tensor_format *format = &tensor_formats[tensor->type];
	const size_t len = (tensor->count * format->bits + 7) / 8;
	struct bytes raw = parse_find(g, message, 9).bytes;

	if (parse_find(g, message, 14).value)
		raw = tensor_find_external(g, message, len);
	if (tensor->type == GRAPH_FLOAT && len && raw.len == len)
		memcpy(tensor->floats, raw.data, len);
	else if (raw.len)
		tensor_fill(g, tensor,
			    (struct parse_numbers){.packed = raw, .width = (format->bits + 7) / 8});
	else
		tensor_fill(g, tensor,
			    (struct parse_numbers){message, {0}, format->field, format->width});
}

struct graph_tensor *tensor_parse(struct graph *g, struct bytes message, const char **why)
{
	const uint64_t type = parse_find(g, message, 2).value;
	struct graph_shape shape = {0};
	struct graph_tensor *tensor;

	if (type >= sizeof(tensor_formats) / sizeof(tensor_formats[0]) ||
	    !tensor_formats[type].bits) {
		*why = graph_format(g,
				    "has ONNX's element type %u%s; use a float32, float16 or int8 "
				    "export",
				    (unsigned)type, type >= 17 && type <= 20 ? " (float8)" : "");
		return NULL;
	}
	if (!tensor_parse_shape(g, message, &shape)) {
		*why = graph_format(g, "has more than %d dimensions", GRAPH_MAX_RANK);
		return NULL;
	}
	tensor = graph_tensor_new(g, (int64_t)type, shape);
	if (tensor)
		tensor_parse_elements(g, message, tensor);
	if (type != GRAPH_FLOAT && graph_is_float_type((int64_t)type))
		graph_note(g, IMPORT_WIDENED);
	return g->error ? NULL : tensor;
}

struct graph_tensor *tensor_parse_list(struct graph *g, struct bytes message, uint64_t number,
				       enum graph_type type)
{
	const struct parse_numbers all = {message, {0}, number, tensor_formats[type].width};
	struct graph_shape shape = {.rank = 1};
	struct graph_tensor *tensor;
	uint64_t bits;

	for (struct parse_numbers rest = all; parse_next_number(g, &rest, &bits);)
		shape.dim[0]++;
	tensor = graph_tensor_new(g, type, shape);
	if (tensor)
		tensor_fill(g, tensor, all);
	return tensor;
}
