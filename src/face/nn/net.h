/*
 * A network as it runs: tensors, and the steps that fill them one after another.
 *
 * Dimensions are ONNX's (a picture is [1, channels, height, width]); strides say where the
 * elements are. Tensors of rank 4 and 2 have their channels side by side, filled up to
 * NN_LANES; all others are dense. Transposing, slicing and most reshaping only make another
 * view of the same memory. Matrix products yield rows instead, whatever their rank: the last
 * dimension is side by side and filled up.
 */
#ifndef FACE_NN_NET_H
#define FACE_NN_NET_H

#include "kernel.h"
#include "onnx.h"

#define NN_MAX_RANK 5

/* Memory of what is computed, in use from one step to another. */
struct nn_buffer {
	struct nn_buffer *next;
	size_t len, offset;            /* floats */
	unsigned first, written, last; /* steps: the first and last to write, the last to read */
	bool needed;                   /* an output depends on it */
};

enum nn_operation {
	NN_OTHER,
	NN_ADD,
	NN_SUB,
	NN_MUL,
	NN_DIV,
	NN_ERF,
	NN_SQRT,
	NN_ROW_MEAN,
	NN_EQUAL,
	NN_WHERE
};

/* What a tensor is computed from. Valid only while the network is built. */
struct nn_origin {
	enum nn_operation operation;
	struct nn_tensor *of[2];
};

struct nn_tensor {
	unsigned rank;
	size_t dim[NN_MAX_RANK], stride[NN_MAX_RANK]; /* strides in floats */
	struct nn_buffer *buffer;                     /* NULL for constants */
	size_t offset;                                /* into the buffer */
	float *data;           /* of constants once they are read, of all others by the plan */
	const uint8_t *stored; /* a constant of floats in the file, where it may be unaligned */
	const int64_t *ints;   /* a constant of integers: shapes, and what they are made of */
	struct nn_step *open;  /* the layer that fills it, while more can become part of it */
	struct nn_origin origin;
};

struct nn;

/* How a network computes one tensor from one or two others. */
struct nn_step {
	struct nn_step *next, *previous;
	unsigned number;
	void (*run)(const struct nn *net, const struct nn_step *step);
	struct nn_tensor *in, *with, *out; /* with: a second operand, or NULL */
	void *how;                         /* of run's own kind */
};

struct nn_result {
	struct bytes name;
	struct nn_tensor *tensor;
	size_t len;
};

struct nn {
	struct nn_space space; /* everything but this struct and the layers' weights */
	struct nn_space weights;
	const struct nn_kernel *kernel; /* of filters, and of products too small for 16 bits */
	const struct nn_kernel *dense;
	uint64_t work;
	struct nn_step *steps;
	struct nn_buffer *buffers;
	struct nn_tensor *input;
	struct nn_result *results;
	unsigned n_results;
	/* Room for gathered pixels and for the kernel: the most that any step needs, floats. */
	float *patches;
	void *scratch;
	size_t patches_len, scratch_len;
};

#endif
