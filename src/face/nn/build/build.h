/*
 * Turns ONNX's nodes into steps. Each operator has a builder, which reads the node's inputs and
 * sets its output. The output is a constant, a view of an input, the result of a new step, or the
 * result of a layer into which the node was fused.
 */
#ifndef FACE_NN_BUILD_H
#define FACE_NN_BUILD_H

#include "face/nn/onnx/onnx.h"
#include "face/nn/run/steps.h"

#define BUILD_MAX_ELEMENTS (NN_MAX_MEMORY / sizeof(float))

/* A tensor's name in the file, and the number of its readers. */
struct build_name {
	struct bytes name;
	struct nn_tensor *tensor; /* NULL before its node is built */
	unsigned uses;
};

struct build {
	struct nn *net;
	const struct nn_options *options;
	struct nn_space space; /* is freed once the network is built */
	struct onnx_reader reader;
	struct onnx_graph graph;
	struct build_name *names;
	struct nn_step *last; /* the newest step */
	unsigned n_steps, n_names;
};

struct build_node {
	const struct onnx_node *onnx;
	unsigned n;
	struct nn_tensor **in; /* NULL for an input that the file leaves out */
	bool *sole_reader;     /* no other node reads it */
	struct nn_tensor *out; /* is set by the builder */
	unsigned output;       /* which of the node's that is: only Split has several */
};

typedef int build_operator(struct build *build, struct build_node *node);

/* In layer.c: convolutions, and the operators that are fused into them. */
build_operator build_conv, build_gemm, build_matmul, build_batch_normalization, build_prelu,
	build_leaky_relu, build_global_average_pool, build_average_pool;
/* In elements.c: element by element. */
build_operator build_relu, build_add, build_sub, build_mul, build_div, build_sigmoid,
	build_hard_sigmoid, build_hard_swish, build_clip, build_exp, build_erf, build_sqrt,
	build_tanh, build_pow, build_expand, build_max_pool;
/* In rows.c: along the last dimension. */
build_operator build_softmax, build_gelu, build_layer_normalization, build_reduce_mean,
	build_reduce_l2;
/* In matmul.c: MatMul with a computed second input. */
build_operator build_product;
/* In integers.c: arithmetic on shapes. */
build_operator build_equal, build_where, build_constant_of_shape, build_cast;
/* In shape.c: other views and other shapes. */
build_operator build_shape, build_gather, build_unsqueeze, build_squeeze, build_identity,
	build_reshape, build_flatten, build_transpose, build_slice, build_concat, build_resize,
	build_split;

/* Reads a file into an empty network. */
int build_net(struct nn *net, struct bytes file, const struct nn_options *options,
	      char *message) BM_MUST_CHECK;

/* Writes why the node is not supported, and returns BM_EINVAL. */
int build_refuse(struct build *build, const struct build_node *node, const char *why);

/* These return an attribute's number, or missing if the node has no such attribute. */
int64_t build_int(const struct build_node *node, const char *name, int64_t missing);
float build_float(const struct build_node *node, const char *name, float missing);
/* Reads n numbers from 0 to max. Each is set to missing if the node has no such attribute. */
int build_sizes(struct build *build, const struct build_node *node, const char *name, unsigned n,
		unsigned max, unsigned missing, unsigned *out) BM_MUST_CHECK;

/* Marks the dimensions that the node names as its axes, and counts them in n. */
int build_axes(struct build *build, const struct build_node *node, unsigned rank,
	       bool named[NN_MAX_RANK + 1], size_t *n) BM_MUST_CHECK;
/* Counts multiplications, and refuses too many. */
int build_add_work(struct build *build, uint64_t work) BM_MUST_CHECK;

/* Reads a window except its taps, and sets the height and width of the result in dim. */
int build_window(struct build *build, const struct build_node *node, struct nn_window *window,
		 size_t *dim) BM_MUST_CHECK;

/* Sets the strides of a dense tensor, and returns the number of its elements. */
size_t build_lay_densely(struct nn_tensor *tensor);
/* Sets the strides that net.h describes, and returns the floats that the tensor needs. */
size_t build_lay_out(struct nn_tensor *tensor);
/* A tensor of this shape that a step will fill. */
int build_tensor(struct build *build, unsigned rank, const size_t *dim,
		 struct nn_tensor **out) BM_MUST_CHECK;
/* The same, laid out as rows. */
int build_rows(struct build *build, unsigned rank, const size_t *dim,
	       struct nn_tensor **out) BM_MUST_CHECK;
/* Another tensor on the same memory, to be given another shape. */
int build_view(struct build *build, const struct nn_tensor *tensor,
	       struct nn_tensor **out) BM_MUST_CHECK;
/* A list of n integers; or one integer, of rank 0. */
int build_ints(struct build *build, unsigned rank, size_t n, const int64_t *ints,
	       struct nn_tensor **out) BM_MUST_CHECK;

/* Appends a step. in2 may be NULL; constants are kept. */
int build_step(struct build *build, void (*run)(const struct nn *, const struct nn_step *),
	       struct nn_tensor *in, struct nn_tensor *in2, struct nn_tensor *out,
	       void *params) BM_MUST_CHECK;
/* Appends an elementwise step. For a function of one tensor, in2 is the same as in. */
int build_elementwise(struct build *build, enum elementwise_op op, float a, float b,
		      struct nn_tensor *in, struct nn_tensor *in2,
		      struct nn_tensor *out) BM_MUST_CHECK;
/* Appends a step that copies from one tensor to another of the same shape. */
int build_copy(struct build *build, struct nn_tensor *from, struct nn_tensor *to) BM_MUST_CHECK;
/* Returns the tensor in the layout of build_tensor, and copies it if necessary. */
int build_as_nhwc(struct build *build, struct nn_tensor *tensor,
		  struct nn_tensor **out) BM_MUST_CHECK;
/* The same for the layout of build_rows. */
int build_as_rows(struct build *build, struct nn_tensor *tensor,
		  struct nn_tensor **out) BM_MUST_CHECK;
/* The same for a dense tensor in ONNX's order. */
int build_dense(struct build *build, struct nn_tensor *tensor,
		struct nn_tensor **out) BM_MUST_CHECK;

/* Computes the node's result from its integer inputs. */
int build_of_integers(struct build *build, struct build_node *node,
		      enum nn_operation operation) BM_MUST_CHECK;
/* Appends a step that makes a row of len results from each row of in. */
int build_rowwise(struct build *build, struct build_node *node, struct nn_tensor *in,
		  struct rowwise params, size_t len) BM_MUST_CHECK;
/* The same for a function that keeps the length of a row. */
int build_by_rows(struct build *build, struct build_node *node, struct nn_tensor *in,
		  nn_row_function *function, float constant) BM_MUST_CHECK;
/* Returns whether the tensor is a computed list of rows, such as a detector's candidates. */
bool build_is_list(const struct nn_tensor *tensor);
/* Applies the function to a whole list as one row, so that short rows fill the registers. */
int build_by_list(struct build *build, struct build_node *node, struct nn_tensor *in,
		  nn_row_function *function, float constant) BM_MUST_CHECK;

/* Returns x if the tensor is x times a positive factor. Otherwise returns the tensor, and 1. */
struct nn_tensor *pattern_scaled(struct nn_tensor *tensor, float *factor);
/* Returns x if the product is GELU(x), and otherwise NULL. */
struct nn_tensor *pattern_gelu(struct nn_tensor *const factors[2]);
/* Returns x if the two are x - mean(x) and sqrt(variance(x) + epsilon) by rows, or NULL. */
struct nn_tensor *pattern_standardised(const struct nn_tensor *centred,
				       const struct nn_tensor *deviation, float *epsilon);

/* Whether a layer is the way to scale the node's input of this index, or to rectify it. */
bool build_suits_layer(const struct build_node *node, unsigned in, bool scales);
/*
 * Multiplies each channel of the node's input by a factor, and adds a summand. Either may be NULL.
 * This is fused into the layer that computes the input, if there is one.
 */
int build_scale(struct build *build, struct build_node *node, unsigned in, const float *factor,
		const float *summand) BM_MUST_CHECK;
/* Fuses a rectifier into the layer of the first input. slope is NULL for ReLU. */
int build_rectify(struct build *build, struct build_node *node, const float *slope,
		  size_t stride) BM_MUST_CHECK;
/* Whether a layer that fills one of the node's inputs now adds the other. */
bool build_residual(struct build_node *node);
/* Returns a constant as one value for each channel, or NULL if it also varies otherwise. */
const float *build_by_channel(struct build *build, const struct nn_tensor *constant,
			      const struct nn_tensor *like);

/* Removes the channels whose effect is below the rounding of float32. */
int build_drop_dead_channels(struct build *build) BM_MUST_CHECK;
/* Chooses the algorithm and the kernel of every layer, and reserves the room that they need. */
int build_plan_layers(struct nn *net) BM_MUST_CHECK;
/* Packs the weights of every layer for its kernel. */
int build_pack_weights(struct build *build) BM_MUST_CHECK;
/* Places every tensor in the network's working memory. */
int build_plan_memory(struct nn *net, const struct nn_room *room, char *message) BM_MUST_CHECK;

#endif
