/*
 * From ONNX's nodes to steps. Each operator is a function that looks at the tensors that go
 * into a node and says what comes out: a constant, another view of what is there, the result
 * of a new step, or that of a layer that now does more.
 */
#ifndef FACE_NN_BUILD_H
#define FACE_NN_BUILD_H

#include "net.h"

#define BUILD_MAX_ELEMENTS (NN_MAX_BYTES / sizeof(float))

/* What the file calls a tensor, and how often it is read. */
struct build_name {
	struct bytes name;
	struct nn_tensor *tensor; /* NULL before its node is built */
	unsigned uses;
};

struct build {
	struct nn *net;
	const struct nn_options *options;
	struct nn_space space; /* what only building needs */
	struct onnx_reader reader;
	struct onnx_graph graph;
	struct build_name *names;
	struct nn_step *last, **end; /* the newest step, and where the next one goes */
	unsigned n_steps;
};

struct build_node {
	const struct onnx_node *onnx;
	unsigned n;
	struct nn_tensor **in; /* NULL where the file leaves one out */
	bool *only;            /* no other node reads it */
	struct nn_tensor *out; /* what the operator finds */
};

typedef int build_operator(struct build *build, struct build_node *node);

/* In layer.c: convolutions, and what becomes part of one. */
build_operator build_conv, build_gemm, build_matmul, build_batch_normalization, build_relu,
	build_prelu, build_leaky_relu, build_global_average_pool, build_average_pool;
/* In elements.c: element by element. */
build_operator build_add, build_sub, build_mul, build_div, build_sigmoid, build_hard_sigmoid,
	build_hard_swish, build_clip, build_exp, build_softmax, build_max_pool;
/* In shape.c: other views, other shapes, and arithmetic on shapes. */
build_operator build_constant, build_shape, build_gather, build_unsqueeze, build_squeeze,
	build_identity, build_reshape, build_flatten, build_transpose, build_slice, build_concat,
	build_resize;

/* Reads a file into an empty network. */
int build_net(struct nn *net, struct bytes file, const struct nn_options *options,
	      char *message) BM_MUST_CHECK;

/* Says that the node needs what is not built in. */
int build_refuse(struct build *build, const struct build_node *node, const char *why);

/* A number of an attribute, or what the standard says where it is left out. */
int64_t build_int(const struct build_node *node, const char *name, int64_t missing);
float build_float(const struct build_node *node, const char *name, float missing);
/* n numbers from 0 to max of an attribute, all missing where it is left out. */
int build_sizes(struct build *build, const struct build_node *node, const char *name, unsigned n,
		unsigned max, unsigned missing, unsigned *out) BM_MUST_CHECK;

/* What slides over a picture: down, then across. */
struct nn_window {
	unsigned taps[2], stride[2], dilation[2], before[2];
};

/* Reads all but the taps, and sets the height and width of what comes out of the first input. */
int build_window(struct build *build, const struct build_node *node, struct nn_window *window,
		 size_t *dim) BM_MUST_CHECK;

/* A tensor of this shape that a step will fill. */
int build_tensor(struct build *build, unsigned rank, const size_t *dim,
		 struct nn_tensor **out) BM_MUST_CHECK;
/* Another tensor on the same memory, to be given another shape. */
int build_view(struct build *build, const struct nn_tensor *tensor,
	       struct nn_tensor **out) BM_MUST_CHECK;
int build_ints(struct build *build, size_t n, const int64_t *ints,
	       struct nn_tensor **out) BM_MUST_CHECK;

/* Appends a step. with may be NULL; constants are kept. */
int build_step(struct build *build, void (*run)(const struct nn *, const struct nn_step *),
	       struct nn_tensor *in, struct nn_tensor *with, struct nn_tensor *out,
	       void *how) BM_MUST_CHECK;
/* Appends a step that copies from one tensor to another of the same shape. */
int build_copy(struct build *build, struct nn_tensor *from, struct nn_tensor *to) BM_MUST_CHECK;
/* The tensor as build_tensor lays it out, copied where it is not. */
int build_usual(struct build *build, struct nn_tensor *tensor,
		struct nn_tensor **out) BM_MUST_CHECK;
/* The tensor with its elements one after another in ONNX's order, copied where they are not. */
int build_dense(struct build *build, struct nn_tensor *tensor,
		struct nn_tensor **out) BM_MUST_CHECK;

/*
 * Multiplies the node's input of this index by a number for each channel and adds one, in the
 * layer that fills it where there is one.
 */
int build_scale(struct build *build, struct build_node *node, unsigned in, const float *factor,
		const float *summand) BM_MUST_CHECK;
/* Whether a layer that fills one of the node's inputs now adds the other. */
bool build_residual(struct build_node *node);
/* One value for each channel, where a constant says no more than that. NULL where it says more. */
const float *build_by_channel(struct build *build, const struct nn_tensor *constant,
			      const struct nn_tensor *like);
/* Lays out the weights of every layer for the kernel, and finds the room that layers need. */
int build_finish_layers(struct build *build) BM_MUST_CHECK;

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

#endif
