/*
 * A plain ONNX file: nodes, tensors and names, all still in the file's bytes.
 * Nothing is interpreted here beyond the limits below. Tensors are of float or int64.
 */
#ifndef FACE_NN_ONNX_H
#define FACE_NN_ONNX_H

#include "face/nn/nn.h"
#include "face/nn/space.h"
#include "messages.h"

#define ONNX_MAX_NODES   8192
#define ONNX_MAX_TENSORS 4096
#define ONNX_MAX_ENDS    64 /* inputs, outputs or attributes of a node */
#define ONNX_MAX_INTS    16 /* of one attribute */

/* Where a file is read to, and what is wrong with it. */
struct onnx_reader {
	struct nn_space *space;
	char *message; /* NN_MESSAGE_LEN */
};

/* An initialiser or a constant. Its elements are packed, little-endian and may be unaligned. */
struct onnx_tensor {
	struct bytes name;
	enum onnx_type type;
	unsigned rank;
	uint32_t dim[ONNX_MAX_RANK];
	size_t count; /* the product of dim */
	struct bytes data;
};

struct onnx_attribute {
	struct bytes name;
	float f;
	int64_t i;
	struct bytes s;
	const struct onnx_tensor *t;
	unsigned n_ints;
	int64_t ints[ONNX_MAX_INTS];
};

struct onnx_node {
	struct bytes name, op;
	unsigned n_inputs, n_outputs, n_attributes;
	struct bytes *inputs, *outputs;
	struct onnx_attribute *attributes;
};

/* An input or output of the graph; a dimension that the file leaves open is 0. */
struct onnx_end {
	struct bytes name;
	unsigned rank;
	uint32_t dim[ONNX_MAX_RANK];
};

struct onnx_graph {
	int64_t version; /* of the operators */
	unsigned n_nodes, n_tensors, n_inputs, n_outputs;
	struct onnx_node *nodes;
	struct onnx_tensor *tensors;
	struct onnx_end *inputs, *outputs;
};

/* BM_EPACK for what is not ONNX, BM_EINVAL for what is beyond the limits or not read. */
int onnx_read(struct onnx_reader *reader, struct bytes file, struct onnx_graph *out) BM_MUST_CHECK;

/* The attribute of a node, NULL where it has none of this name. */
const struct onnx_attribute *onnx_find_attribute(const struct onnx_node *node, const char *name);

/* Writes the message and returns code. */
int onnx_fail(struct onnx_reader *reader, int code, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

#endif
