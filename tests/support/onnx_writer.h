/* Writes ONNX's messages, as far as the networks of tests need them. Include cmocka.h first. */
#ifndef TESTS_ONNX_WRITER_H
#define TESTS_ONNX_WRITER_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"

static inline void put_varint(FILE *out, uint64_t n)
{
	for (; n > 127; n >>= 7)
		fputc((int)(n & 127) | 128, out);
	fputc((int)n, out);
}

static inline void put_int(FILE *out, unsigned field, int64_t n)
{
	put_varint(out, field << 3);
	put_varint(out, (uint64_t)n);
}

static inline void put_bytes(FILE *out, unsigned field, struct bytes value)
{
	put_varint(out, field << 3 | 2);
	put_varint(out, value.len);
	fwrite(value.data, 1, value.len, out);
}

static inline void put_text(FILE *out, unsigned field, const char *text)
{
	put_bytes(out, field, bytes_of_text(text));
}

struct message {
	FILE *file;
	char *data;
	size_t len;
};

static inline FILE *message_begin(struct message *message)
{
	message->file = open_memstream(&message->data, &message->len);
	assert_non_null(message->file);
	return message->file;
}

static inline void message_end(struct message *message, FILE *out, unsigned field)
{
	assert_int_equal(fclose(message->file), 0);
	put_bytes(out, field, (struct bytes){(uint8_t *)message->data, message->len});
	free(message->data);
}

static inline void put_end(FILE *graph, unsigned field, const char *name, size_t rank,
			   const int64_t *dim)
{
	struct message end, type, tensor, shape, size;

	put_text(message_begin(&end), 1, name);
	message_begin(&type);
	put_int(message_begin(&tensor), 1, 1);
	message_begin(&shape);
	for (size_t i = 0; i < rank; i++) {
		put_int(message_begin(&size), 1, dim[i]);
		message_end(&size, shape.file, 1);
	}
	message_end(&shape, tensor.file, 2);
	message_end(&tensor, type.file, 1);
	message_end(&type, end.file, 2);
	message_end(&end, graph, field);
}

static inline void put_constant(FILE *graph, const char *name, size_t rank, const int64_t *dim,
				const float *values, size_t n)
{
	struct message tensor;

	message_begin(&tensor);
	for (size_t i = 0; i < rank; i++)
		put_int(tensor.file, 1, dim[i]);
	put_int(tensor.file, 2, 1);
	put_text(tensor.file, 8, name);
	put_bytes(tensor.file, 9, (struct bytes){(const uint8_t *)values, n * sizeof(float)});
	message_end(&tensor, graph, 5);
}

/* "name=word", "name=number" or "name=number,number", one behind the other. */
static inline void put_attributes(FILE *node, const char *list)
{
	char name[64], value[64];
	struct message attribute;

	for (int len; sscanf(list, " %63[^=]=%63s%n", name, value, &len) == 2; list += len) {
		put_text(message_begin(&attribute), 1, name);
		if (strchr(value, ','))
			for (char *rest = value; rest;)
				put_int(attribute.file, 8, atoi(strsep(&rest, ",")));
		else if (strspn(value, "0123456789"))
			put_int(attribute.file, 3, atoi(value));
		else
			put_text(attribute.file, 4, value);
		message_end(&attribute, node, 5);
	}
}

static inline void put_node(FILE *graph, const char *op, const char *const *inputs,
			    const char *output, const char *attributes)
{
	struct message node;

	message_begin(&node);
	for (; *inputs; inputs++)
		put_text(node.file, 1, *inputs);
	put_text(node.file, 2, output);
	put_text(node.file, 4, op);
	put_attributes(node.file, attributes);
	message_end(&node, graph, 1);
}

/* Makes a file of a graph from the picture "x" to "y". The caller frees its data. */
static inline void model_end(struct message *graph, const int64_t picture[4], struct message *file)
{
	struct message version;

	put_end(graph->file, 11, "x", 4, picture);
	put_end(graph->file, 12, "y", 0, NULL);
	put_int(message_begin(file), 1, 7);
	message_end(graph, file->file, 7);
	put_int(message_begin(&version), 2, 17);
	message_end(&version, file->file, 8);
	assert_int_equal(fclose(file->file), 0);
}

#define INPUTS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* A constant of numbers from -1 to 1, by srand48's seed. The caller frees them. */
static inline float *put_drawn(FILE *graph, const char *name, size_t rank, const int64_t *dim)
{
	size_t n = 1;
	float *values;

	for (size_t i = 0; i < rank; i++)
		n *= (size_t)dim[i];
	values = malloc(n * sizeof(*values));
	assert_non_null(values);
	for (size_t i = 0; i < n; i++)
		values[i] = (float)(2 * drand48() - 1);
	put_constant(graph, name, rank, dim, values, n);
	return values;
}

#endif
