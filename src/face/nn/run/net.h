/*
 * A network as it runs: tensors, and the steps that compute them in order.
 *
 * Dimensions are ONNX's, so a picture is [1, channels, height, width]. Strides give the layout.
 * Tensors of rank 4 and 2 are NHWC, with the channels padded to NN_LANES. All others are dense.
 * Transposing, slicing and most reshaping only make a view of the same memory. Matrix products of
 * any rank yield rows instead: their last dimension is contiguous and padded.
 */
#ifndef FACE_NN_NET_H
#define FACE_NN_NET_H

#include "base/bytes.h"
#include "face/nn/kernels/kernel.h"
#include "face/nn/space.h"

#define NN_MAX_RANK 5

/* The memory of a computed tensor, and the steps between which it is in use. */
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

/* The operation that computes a tensor, and its operands. Valid only during the build. */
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
	const uint8_t *stored; /* a constant of floats in the file; may be unaligned */
	const int64_t *ints;   /* a constant of integers, such as a shape */
	struct nn_step *fusable_layer; /* the layer that computes it, while that can fuse more */
	struct nn_origin origin;
};

/* The window of a convolution or of pooling. Each pair is vertical, then horizontal. */
struct nn_window {
	unsigned taps[2], stride[2], dilation[2], before[2];
};

struct nn;

/* How a network computes one tensor from one or two others. */
struct nn_step {
	struct nn_step *next, *previous;
	unsigned number;
	void (*run)(const struct nn *net, const struct nn_step *step);
	struct nn_tensor *in, *in2, *out; /* in2: a second operand, or NULL */
	void *params;                     /* of run's own kind */
};

struct nn_room {
	struct nn_space space;
};

struct nn_result {
	struct bytes name;
	struct nn_tensor *tensor;
	size_t len;
	bool is_nhwc;
};

struct nn {
	struct nn_space space; /* everything but this struct and large weights */
	struct nn_space weights;
	const struct nn_kernel *kernel; /* of filters, and of products too small for 16 bits */
	const struct nn_kernel *dense;
	uint64_t work;
	struct nn_step *steps;
	struct nn_buffer *buffers;
	struct nn_tensor *input;
	/* The file's own normalisation, (x - offset) * factor, which is fused into the reading. */
	float input_offset, input_factor;
	const struct nn_picture *picture; /* valid during a run */
	struct nn_unfetched *unfetched;   /* likewise */
	/* The step that reads the samples itself, or NULL if they are converted into input. */
	const struct nn_step *reader;
	struct nn_result *results;
	unsigned n_results;
	/* The im2col buffer and the kernels' scratch space. Their lengths are in floats. */
	float *im2col;
	void *scratch;
	size_t im2col_len, scratch_len;
};

/* Converts the first n samples of a row of the picture. */
static inline void nn_read_row(const struct nn *net, size_t y, size_t n, float *out)
{
	const struct nn_picture *picture = net->picture;

	net->kernel->read(picture->samples + y * picture->pitch, n,
			  picture->mean + net->input_offset * picture->scale,
			  net->input_factor / picture->scale, out);
}

static inline size_t nn_count(const struct nn_tensor *tensor)
{
	size_t n = 1;

	for (unsigned i = 0; i < tensor->rank; i++)
		n *= tensor->dim[i];
	return n;
}

static inline bool nn_is_constant(const struct nn_tensor *tensor)
{
	return !tensor->buffer;
}

/* Whether four dimensions are matrices of rows, as in attention, and not a picture. */
static inline bool nn_has_matrices(const struct nn_tensor *tensor)
{
	return !nn_is_constant(tensor) && tensor->rank == 4 && tensor->stride[1] != 1;
}

/* Sets a tensor's shape, laid out as rows. Returns the number of floats that it needs. */
static inline size_t nn_set_rows(struct nn_tensor *tensor, unsigned rank, const size_t *dim)
{
	size_t stride = 1;

	tensor->rank = rank;
	for (unsigned i = rank; i-- > 0;) {
		tensor->dim[i] = dim[i];
		tensor->stride[i] = stride;
		stride = nn_pad_to_lanes(stride * dim[i]);
	}
	return stride;
}

static inline void nn_drop_axis(struct nn_tensor *tensor, unsigned axis)
{
	for (tensor->rank--; axis < tensor->rank; axis++) {
		tensor->dim[axis] = tensor->dim[axis + 1];
		tensor->stride[axis] = tensor->stride[axis + 1];
	}
}

/* Returns the start of a part of a tensor, by its flat index over the leading dimensions. */
static inline float *nn_part(const struct nn_tensor *tensor, unsigned leading, size_t index)
{
	float *part = tensor->data;

	for (unsigned i = leading; i-- > 0; index /= tensor->dim[i])
		part += index % tensor->dim[i] * tensor->stride[i];
	return part;
}

static inline void nn_reserve(size_t *room, size_t len)
{
	if (*room < len)
		*room = len;
}

#endif
