/*
 * Reads the messages of onnx.proto, one level at a time, for the runner and for the import.
 *
 * Thread: any.  Owns: nothing; all results point into the file, which may be too large to copy.
 * Errors: malformed bytes set *damaged. From then on, all results are empty.
 */
#ifndef FACE_NN_ONNX_MESSAGES_H
#define FACE_NN_ONNX_MESSAGES_H

#include "base/protobuf.h"

#define ONNX_MAX_RANK 6

/* TensorProto.DataType */
enum onnx_type {
	ONNX_FLOAT = 1,
	ONNX_UINT8 = 2,
	ONNX_INT8 = 3,
	ONNX_UINT16 = 4,
	ONNX_INT16 = 5,
	ONNX_INT32 = 6,
	ONNX_INT64 = 7,
	ONNX_BOOL = 9,
	ONNX_FLOAT16 = 10,
	ONNX_DOUBLE = 11,
	ONNX_BFLOAT16 = 16,
	ONNX_UINT4 = 21,
	ONNX_INT4 = 22,
};

/* AttributeProto.AttributeType */
enum onnx_kind {
	ONNX_A_FLOAT = 1,
	ONNX_A_INT,
	ONNX_A_STRING,
	ONNX_A_TENSOR,
	ONNX_A_GRAPH,
	ONNX_A_FLOATS,
	ONNX_A_INTS,
	ONNX_A_STRINGS,
};

/* The rest of a repeated field, packed or not. */
struct onnx_list {
	struct bytes message, packed;
	uint32_t number;
	unsigned width; /* of numbers, as in protobuf_take_number */
};

/* The rank may exceed ONNX_MAX_RANK. A size that the file leaves open is 0. */
struct onnx_dims {
	size_t rank;
	uint64_t dim[ONNX_MAX_RANK];
};

struct onnx_model_message {
	int64_t opset;
	bool has_other_domains, has_functions;
	struct onnx_list nodes, tensors, sparse_tensors, inputs, outputs;
};

struct onnx_node_message {
	struct bytes name, op, domain; /* the domain of ONNX itself is empty */
	struct onnx_list inputs, outputs, attributes;
};

struct onnx_attribute_message {
	struct bytes name, s, tensor;
	int64_t kind, i;
	float f;
	struct onnx_list floats, ints;
};

/* The elements are raw, in the list, or in another file. */
struct onnx_tensor_message {
	struct bytes name, raw, location, offset;
	uint64_t type;
	bool is_external;
	struct onnx_dims dims;
	struct onnx_list elements;
};

/* An input or output of the graph. */
struct onnx_end_message {
	struct bytes name;
	uint64_t type;
	struct onnx_dims dims;
};

/* These two return false at the end of the list. */
bool onnx_next(bool *damaged, struct onnx_list *list, struct bytes *out);
bool onnx_next_number(bool *damaged, struct onnx_list *list, uint64_t *out);
size_t onnx_count(bool *damaged, struct onnx_list list);
size_t onnx_count_numbers(bool *damaged, struct onnx_list list);

struct onnx_model_message onnx_model_message(bool *damaged, struct bytes file);
struct onnx_node_message onnx_node_message(bool *damaged, struct bytes message);
struct onnx_attribute_message onnx_attribute_message(bool *damaged, struct bytes message);
struct onnx_tensor_message onnx_tensor_message(bool *damaged, struct bytes message);
struct bytes onnx_sparse_name(bool *damaged, struct bytes message);
struct onnx_end_message onnx_end_message(bool *damaged, struct bytes message);

static inline bool onnx_same(struct bytes a, struct bytes b)
{
	return a.len == b.len && (!a.len || !memcmp(a.data, b.data, a.len));
}

static inline bool onnx_is(struct bytes a, const char *text)
{
	return onnx_same(a, bytes_of_text(text));
}

#endif
