/*
 * Builds convolutions, and fuses the operators that follow: batch normalisation, constants,
 * residual sums and activations. A fully connected layer is a convolution of one pixel.
 */
#include <math.h>

#include "build.h"
#include "face/nn/run/layer.h"

#define MAX_STRIDE   16
#define MAX_DILATION 16

/* A sequence of tokens has its channels last. */
static unsigned layer_channel_axis(const struct nn_tensor *tensor)
{
	return tensor->rank == 3 ? 2 : 1;
}

/* Creates a layer whose weights are all 1, without an activation. */
static int layer_new(struct build *build, size_t channels, size_t inputs, const unsigned taps[2],
		     struct layer **out)
{
	static const float one = 1;
	struct layer *layer = nn_alloc(&build->net->space, sizeof(*layer));
	size_t filled = nn_pad_to_lanes(channels);

	if (!layer)
		return BM_ENOMEM;
	layer->channels = channels;
	layer->inputs = inputs;
	layer->stored = (const uint8_t *)&one;
	layer->factor = nn_alloc(&build->space, filled * sizeof(float));
	layer->bias = nn_alloc(&build->net->space, filled * sizeof(float));
	if (!layer->factor || !layer->bias)
		return BM_ENOMEM;
	for (size_t i = 0; i < filled; i++)
		layer->factor[i] = 1;
	for (unsigned i = 0; i < 2; i++) {
		layer->window.taps[i] = taps[i];
		layer->window.stride[i] = layer->window.dilation[i] = 1;
	}
	layer->kernel = build->net->kernel;
	*out = layer;
	return 0;
}

/* Appends the step of a layer. Later nodes may be fused into it. */
static int layer_add(struct build *build, struct build_node *node, struct layer *layer,
		     struct nn_tensor *in, const size_t *dim)
{
	int error = build_tensor(build, in->rank, dim, &node->out);

	if (error)
		return error;
	error = build_add_work(build, nn_count(node->out) * layer->inputs * layer_taps(layer));
	if (!error)
		error = build_step(build, convolve_run, in, NULL, node->out, layer);
	if (!error)
		node->out->fusable_layer = build->last;
	return error;
}

int build_window(struct build *build, const struct build_node *node, struct nn_window *window,
		 size_t *dim)
{
	const struct onnx_attribute *automatic = onnx_find_attribute(node->onnx, "auto_pad");
	unsigned pads[4] = {0};
	int error = build_sizes(build, node, "strides", 2, MAX_STRIDE, 1, window->stride);

	if (!error)
		error = build_sizes(build, node, "dilations", 2, MAX_DILATION, 1, window->dilation);
	if (!error)
		error = build_sizes(build, node, "pads", 4, MAX_TAPS * MAX_DILATION, 0, pads);
	if (error)
		return error;
	if ((automatic && !onnx_is(automatic->s, "NOTSET")) || build_int(node, "ceil_mode", 0))
		return build_refuse(build, node, "finds its size by itself");
	for (unsigned i = 0; i < 2; i++) {
		size_t size = node->in[0]->dim[2 + i] + pads[i] + pads[2 + i];
		size_t reach = (size_t)(window->taps[i] - 1) * window->dilation[i] + 1;

		if (!window->taps[i] || window->taps[i] > MAX_TAPS || !window->stride[i] ||
		    !window->dilation[i] || size < reach || pads[i] >= reach ||
		    pads[2 + i] >= reach)
			return build_refuse(build, node, "has a window that does not fit");
		window->before[i] = pads[i];
		dim[2 + i] = (size - reach) / window->stride[i] + 1;
	}
	return 0;
}

/* Reads the bias, if the node has one. It must be a constant for each channel. */
static int layer_read_bias(struct build *build, const struct build_node *node, struct layer *layer)
{
	const struct nn_tensor *bias = node->n > 2 ? node->in[2] : NULL;

	if (!bias)
		return 0;
	/* Shapes are aligned at their last dimension: a column would be one for each row. */
	if (!bias->data || nn_count(bias) != layer->channels ||
	    (bias->rank && bias->dim[bias->rank - 1] != layer->channels))
		return build_refuse(build, node, "has a bias that is not one for each channel");
	memcpy(layer->bias, bias->data, layer->channels * sizeof(float));
	return 0;
}

/* Returns the input as NHWC. With lanes, its channels are also padded. */
static int layer_input(struct build *build, struct nn_tensor *in, bool lanes,
		       struct nn_tensor **out)
{
	bool rows =
		in->dim[2] == 1 || in->dim[3] == 1 || in->stride[2] == in->dim[3] * in->stride[3];

	*out = in;
	if (!lanes && !nn_is_constant(in) && rows && (in->dim[1] == 1 || in->stride[1] == 1))
		return 0;
	return build_as_nhwc(build, in, out);
}

int build_conv(struct build *build, struct build_node *node)
{
	struct nn_tensor *in = node->in[0];
	const struct nn_tensor *weights = node->in[1];
	int64_t groups = build_int(node, "group", 1);
	size_t dim[4] = {1};
	struct layer *layer;
	int error;

	if (in->ints || in->rank != 4 || in->dim[0] != 1 || !weights->stored ||
	    weights->rank != 4 || !nn_count(weights) || weights->dim[2] > MAX_TAPS ||
	    weights->dim[3] > MAX_TAPS)
		return build_refuse(build, node, "is not of a picture with constant weights");
	if (!(groups == 1 && weights->dim[1] == in->dim[1]) &&
	    !(groups == (int64_t)in->dim[1] && weights->dim[1] == 1 &&
	      weights->dim[0] == in->dim[1]))
		return build_refuse(build, node, "has groups of several channels");
	dim[1] = weights->dim[0];
	error = layer_new(build, weights->dim[0], weights->dim[1],
			  (unsigned[]){(unsigned)weights->dim[2], (unsigned)weights->dim[3]},
			  &layer);
	if (error)
		return error;
	layer->stored = weights->stored;
	memcpy(layer->stride, weights->stride, sizeof(layer->stride));
	layer->depthwise = groups > 1;
	error = build_window(build, node, &layer->window, dim);
	if (!error)
		error = layer_read_bias(build, node, layer);
	if (!error)
		error = layer_input(build, in, layer->depthwise, &in);
	return error ? error : layer_add(build, node, layer, in, dim);
}

/* The weights are [inputs][channels], or [channels][inputs] if they are transposed (`turned`). */
static int layer_connect(struct build *build, struct build_node *node, struct nn_tensor *in,
			 bool turned)
{
	const struct nn_tensor *weights = node->in[1];
	size_t inputs, channels;
	struct layer *layer;
	int error;

	if (in->ints || in->rank != 2 || !weights->stored || weights->rank != 2 ||
	    weights->dim[turned] != in->dim[1] || !nn_count(weights))
		return build_refuse(build, node, "is not of a vector with constant weights");
	inputs = in->dim[1];
	channels = weights->dim[!turned];
	error = layer_new(build, channels, inputs, (unsigned[]){1, 1}, &layer);
	if (error)
		return error;
	layer->stored = weights->stored;
	layer->stride[0] = weights->stride[!turned];
	layer->stride[1] = weights->stride[turned];
	error = layer_read_bias(build, node, layer);
	if (!error)
		error = build_as_nhwc(build, in, &in);
	return error ? error : layer_add(build, node, layer, in, (size_t[]){in->dim[0], channels});
}

/* Rows under any number of dimensions are multiplied as one list of vectors. */
static int layer_connect_rows(struct build *build, struct build_node *node)
{
	struct nn_tensor *in, *list, *result;
	const unsigned last = node->in[0]->rank - 1;
	int error = build_as_rows(build, node->in[0], &in);

	if (!error)
		error = build_view(build, in, &list);
	if (error)
		return error;
	nn_set_rows(list, 2, (size_t[]){nn_count(in) / in->dim[last], in->dim[last]});
	error = layer_connect(build, node, list, false);
	if (!error)
		error = build_view(build, node->out, &result);
	if (error)
		return error;
	memcpy(result->dim, in->dim, sizeof(in->dim));
	result->dim[last] = node->out->dim[1];
	nn_set_rows(result, in->rank, result->dim);
	if (layer_channel_axis(result) == last)
		result->fusable_layer = node->out->fusable_layer;
	node->out = result;
	return 0;
}

int build_matmul(struct build *build, struct build_node *node)
{
	if (!nn_is_constant(node->in[1]))
		return build_product(build, node);
	if (node->in[0]->rank > 2 && !node->in[0]->ints)
		return layer_connect_rows(build, node);
	return layer_connect(build, node, node->in[0], false);
}

int build_gemm(struct build *build, struct build_node *node)
{
	/* NOLINTNEXTLINE(clang-diagnostic-float-equal) */
	if (build_float(node, "alpha", 1) != 1 || build_float(node, "beta", 1) != 1 ||
	    build_int(node, "transA", 0))
		return build_refuse(build, node, "does more than multiply and add");
	return layer_connect(build, node, node->in[0], build_int(node, "transB", 0) != 0);
}

/* Whether the layer that fills an input can still scale it, or rectify it. */
static bool layer_is_fusable(const struct build_node *node, unsigned in, bool scales)
{
	const struct nn_step *step = node->in[in]->fusable_layer;

	return step && node->sole_reader[in] && !((const struct layer *)step->params)->rectified &&
	       !(scales && step->in2);
}

/* Whether a new layer can work on the tensor's channels. */
static bool layer_accepts(const struct nn_tensor *tensor)
{
	return !nn_is_constant(tensor) &&
	       (tensor->rank == 2 || (tensor->rank == 4 && tensor->dim[0] == 1));
}

bool build_suits_layer(const struct build_node *node, unsigned in, bool scales)
{
	return layer_is_fusable(node, in, scales) ||
	       (layer_accepts(node->in[in]) && !nn_has_matrices(node->in[in]));
}

/*
 * Returns the layer that computes an input, and makes its result the node's. If that layer cannot
 * fuse more, appends an identity layer and returns that. Returns NULL after an error.
 */
static struct layer *layer_for_fusion(struct build *build, struct build_node *node, unsigned in,
				      bool scales, int *error)
{
	struct nn_tensor *tensor = node->in[in];
	struct layer *layer;

	if (layer_is_fusable(node, in, scales)) {
		node->out = tensor;
		return tensor->fusable_layer->params;
	}
	if (!layer_accepts(tensor)) {
		*error = build_refuse(build, node, "is not of a picture or a vector");
		return NULL;
	}
	*error = layer_new(build, tensor->dim[1], 1, (unsigned[]){1, 1}, &layer);
	if (*error)
		return NULL;
	layer->depthwise = true;
	*error = build_as_nhwc(build, tensor, &tensor);
	if (!*error)
		*error = layer_add(build, node, layer, tensor, tensor->dim);
	return *error ? NULL : layer;
}

int build_scale(struct build *build, struct build_node *node, unsigned in, const float *factor,
		const float *summand)
{
	int error = 0;
	struct layer *layer = layer_for_fusion(build, node, in, true, &error);

	if (!layer)
		return error;
	for (size_t c = 0; c < layer->channels; c++) {
		float by = factor ? factor[c] : 1;

		layer->factor[c] *= by;
		layer->bias[c] = layer->bias[c] * by + (summand ? summand[c] : 0);
	}
	return 0;
}

const float *build_by_channel(struct build *build, const struct nn_tensor *constant,
			      const struct nn_tensor *like)
{
	const unsigned axis = layer_channel_axis(like);
	size_t n = like->dim[axis], count;
	float *values;

	if (!constant->data || like->rank < 2 || constant->rank > like->rank)
		return NULL;
	count = nn_count(constant);
	/* Shapes are aligned at their last dimension. */
	if (count != 1 && (count != n || constant->rank + axis < like->rank ||
			   constant->dim[constant->rank + axis - like->rank] != n))
		return NULL;
	values = nn_alloc(&build->space, n * sizeof(*values));
	for (size_t i = 0; values && i < n; i++)
		values[i] = constant->data[count == 1 ? 0 : i];
	return values;
}

int build_batch_normalization(struct build *build, struct build_node *node)
{
	const double epsilon = (double)build_float(node, "epsilon", 1e-5f);
	size_t n = node->in[0]->rank > 1 ? node->in[0]->dim[1] : 0;
	float *factor = nn_alloc(&build->space, n * sizeof(*factor));
	float *summand = nn_alloc(&build->space, n * sizeof(*summand));

	if (build_int(node, "training_mode", 0))
		return build_refuse(build, node, "is one for training");
	if (layer_channel_axis(node->in[0]) != 1)
		return build_refuse(build, node, "is not of a picture or a vector");
	for (unsigned i = 1; i < 5; i++) {
		if (!node->in[i]->data || nn_count(node->in[i]) != n)
			return build_refuse(build, node, "has no constant for each channel");
	}
	if (!factor || !summand)
		return BM_ENOMEM;
	for (size_t i = 0; i < n; i++) {
		double by =
			(double)node->in[1]->data[i] / sqrt((double)node->in[4]->data[i] + epsilon);

		factor[i] = (float)by;
		summand[i] =
			(float)((double)node->in[2]->data[i] - (double)node->in[3]->data[i] * by);
	}
	return build_scale(build, node, 0, factor, summand);
}

int build_rectify(struct build *build, struct build_node *node, const float *slope, size_t stride)
{
	int error = 0;
	struct layer *layer = layer_for_fusion(build, node, 0, false, &error);

	if (!layer)
		return error;
	layer->rectified = true;
	if (!slope)
		return 0;
	layer->slope =
		nn_alloc(&build->net->space, nn_pad_to_lanes(layer->channels) * sizeof(float));
	if (!layer->slope)
		return BM_ENOMEM;
	for (size_t i = 0; i < layer->channels; i++)
		layer->slope[i] = slope[i * stride];
	return 0;
}

int build_leaky_relu(struct build *build, struct build_node *node)
{
	const float slope = build_float(node, "alpha", 0.01f);

	return build_rectify(build, node, &slope, 0);
}

int build_prelu(struct build *build, struct build_node *node)
{
	const float *slope = build_by_channel(build, node->in[1], node->in[0]);

	return slope ? build_rectify(build, node, slope, 1)
		     : build_refuse(build, node, "has no constant for each channel");
}

/*
 * Returns whether a layer can add the tensor: it is computed earlier, and has the result's layout.
 */
static bool layer_can_add(const struct nn_tensor *result, const struct nn_tensor *tensor)
{
	if (nn_is_constant(tensor) || tensor->rank != result->rank ||
	    tensor->buffer->written >= result->fusable_layer->number)
		return false;
	for (unsigned i = 0; i < tensor->rank; i++) {
		if (tensor->dim[i] != result->dim[i] ||
		    (tensor->dim[i] > 1 && tensor->stride[i] != result->stride[i]))
			return false;
	}
	return true;
}

bool build_residual(struct build_node *node)
{
	for (unsigned i = 0; i < 2; i++) {
		struct nn_tensor *other = node->in[!i];
		struct nn_step *step = node->in[i]->fusable_layer;

		if (!layer_is_fusable(node, i, true) || !layer_can_add(node->in[i], other))
			continue;
		step->in2 = other;
		if (other->buffer->last < step->number)
			other->buffer->last = step->number;
		node->out = node->in[i];
		return true;
	}
	return false;
}

/* A mean over a window is a filter whose weights are all alike. */
static int layer_average(struct build *build, struct build_node *node, const unsigned taps[2])
{
	struct nn_tensor *in = node->in[0];
	size_t dim[4] = {1, in->dim[1]};
	struct layer *layer;
	unsigned none[4];
	/* Pixels of padding would not count. */
	int error = build_sizes(build, node, "pads", 4, 0, 0, none);

	if (!error)
		error = layer_new(build, in->dim[1], 1, taps, &layer);
	if (error)
		return error;
	layer->depthwise = true;
	for (size_t i = 0; i < layer->channels; i++)
		layer->factor[i] = 1 / (float)layer_taps(layer);
	error = build_window(build, node, &layer->window, dim);
	if (!error)
		error = build_as_nhwc(build, in, &in);
	return error ? error : layer_add(build, node, layer, in, dim);
}

int build_global_average_pool(struct build *build, struct build_node *node)
{
	const struct nn_tensor *in = node->in[0];

	if (nn_is_constant(in) || in->rank != 4 || in->dim[0] != 1 || in->dim[2] > MAX_TAPS ||
	    in->dim[3] > MAX_TAPS)
		return build_refuse(build, node, "is not of one small picture");
	return layer_average(build, node, (unsigned[]){(unsigned)in->dim[2], (unsigned)in->dim[3]});
}

int build_average_pool(struct build *build, struct build_node *node)
{
	const struct nn_tensor *in = node->in[0];
	unsigned taps[2];
	int error = build_sizes(build, node, "kernel_shape", 2, MAX_TAPS, 0, taps);

	if (error)
		return error;
	if (nn_is_constant(in) || in->rank != 4 || in->dim[0] != 1)
		return build_refuse(build, node, "is not of one picture");
	return layer_average(build, node, taps);
}
