/*
 * Convolutions of every kind, and what becomes part of one: batch normalisation, sums with
 * constants, residual sums and rectifiers that follow it. Fully connected layers are
 * convolutions of one pixel.
 */
#include <math.h>

#include "build.h"

#define MAX_TAPS     64 /* to a side */
#define MAX_STRIDE   16
#define MAX_DILATION 16
/* Gathered pixels that stay in the nearest cache, bytes; and what fills the kernels' tiles, pixels.
 */
#define PATCHES_BYTES 32768
#define MIN_PATCHES   24
/* Below this many products for a sum, rounding to bfloat16 costs more than it saves. */
#define MIN_BF16 32

struct layer {
	bool depthwise;
	bool rectified;  /* nothing more can become part of it */
	size_t channels; /* of the result */
	size_t inputs;   /* of which each result is a sum */
	struct nn_window window;
	float *weights; /* [channels][inputs][taps], then as the kernel packs them */
	float *bias, *slope;
	const struct nn_kernel *kernel;
	size_t rows; /* of the result, whose pixels are gathered at once; 0 where none need to be */
};

static size_t layer_taps(const struct layer *layer)
{
	return (size_t)layer->window.taps[0] * layer->window.taps[1];
}

/* Floats from one pixel to the next, of a tensor whose channels are side by side. */
static size_t layer_pitch(const struct nn_tensor *tensor)
{
	if (tensor->rank == 2)
		return tensor->stride[0];
	return tensor->dim[3] > 1 ? tensor->stride[3] : tensor->stride[2];
}

/* Vectors are pixels in one row. */
static size_t layer_width(const struct nn_tensor *tensor)
{
	return tensor->dim[tensor->rank == 2 ? 0 : 3];
}

static size_t layer_height(const struct nn_tensor *tensor)
{
	return tensor->rank == 2 ? 1 : tensor->dim[2];
}

static struct nn_finish layer_finish(const struct layer *layer, const struct nn_step *step)
{
	struct nn_finish finish = {
		.bias = layer->bias,
		.slope = layer->slope,
		.out = step->out->data,
		.out_pitch = layer_pitch(step->out),
	};

	if (step->with) {
		finish.add = step->with->data;
		finish.add_pitch = layer_pitch(step->with);
	}
	return finish;
}

/*
 * Copies n floats in whole fours: the next copy writes over what is too much, and behind the
 * last one there is room.
 */
static inline void layer_copy(float *to, const float *from, size_t n)
{
	for (size_t i = 0; i < n; i += 4)
		memcpy(to + i, from + i, 4 * sizeof(float));
}

/* The inputs of one pixel that may reach over an edge. from has the rows, NULL for those outside.
 */
static void layer_gather_edge(const struct layer *layer, const struct nn_tensor *in,
			      const float *const *from, size_t left, float *to)
{
	size_t channels = in->dim[1], pitch = layer_pitch(in);

	for (unsigned ty = 0; ty < layer->window.taps[0]; ty++) {
		for (unsigned tx = 0; tx < layer->window.taps[1]; tx++, to += channels) {
			size_t column = left + tx * layer->window.dilation[1];

			/* What lies before the first column has wrapped round. */
			if (from[ty] && column < in->dim[3])
				layer_copy(to, from[ty] + column * pitch, channels);
			else
				memset(to, 0, channels * sizeof(float));
		}
	}
}

/* The inputs of a row of the result, pixel by pixel, of each one row of the filter after another.
 */
static void layer_gather(const struct layer *layer, const struct nn_tensor *in, size_t y,
			 size_t width, float *to)
{
	const struct nn_window *window = &layer->window;
	size_t pitch = layer_pitch(in), n = window->taps[1] * in->dim[1];
	/* Taps side by side are copied as one. */
	bool together = pitch == in->dim[1] && window->dilation[1] == 1;
	const float *from[MAX_TAPS];
	bool inside = true;

	for (unsigned ty = 0; ty < window->taps[0]; ty++) {
		size_t row = y * window->stride[0] + ty * window->dilation[0] - window->before[0];

		from[ty] = row < in->dim[2] ? in->data + row * in->dim[3] * pitch : NULL;
		inside = inside && from[ty];
	}
	for (size_t x = 0; x < width; x++, to += n * window->taps[0]) {
		size_t left = x * window->stride[1] - window->before[1];

		if (!together || !inside || left >= in->dim[3] ||
		    left + window->taps[1] > in->dim[3]) {
			layer_gather_edge(layer, in, from, left, to);
			continue;
		}
		for (unsigned ty = 0; ty < window->taps[0]; ty++)
			layer_copy(to + ty * n, from[ty] + left * pitch, n);
	}
}

static void layer_multiply(const struct nn *net, const struct nn_step *step)
{
	const struct layer *layer = step->how;
	struct nn_matmul job = {
		.in = step->in->data,
		.in_pitch = layer_pitch(step->in),
		.weights = layer->weights,
		.m = layer_width(step->out) * layer_height(step->out),
		.k = layer->inputs * layer_taps(layer),
		.groups = nn_fill(layer->channels) / NN_LANES,
		.scratch = net->scratch,
		.finish = layer_finish(layer, step),
	};
	size_t width, height;

	if (!layer->rows) {
		layer->kernel->matmul(&job);
		return;
	}
	width = step->out->dim[3];
	height = step->out->dim[2];
	job.in = net->patches;
	job.in_pitch = job.k;
	for (size_t y = 0; y < height; y += layer->rows) {
		size_t rows = height - y < layer->rows ? height - y : layer->rows;

		job.m = rows * width;
		for (size_t i = 0; i < rows; i++)
			layer_gather(layer, step->in, y + i, width,
				     net->patches + i * width * job.k);
		layer->kernel->matmul(&job);
		job.finish.out += job.m * job.finish.out_pitch;
		if (job.finish.add)
			job.finish.add += job.m * job.finish.add_pitch;
	}
}

static void layer_filter(const struct nn *net, const struct nn_step *step)
{
	const struct layer *layer = step->how;
	const struct nn_tensor *in = step->in, *out = step->out;
	struct nn_depthwise job = {
		.in = in->data,
		.in_pitch = layer_pitch(in),
		.weights = layer->weights,
		.weight_pitch = nn_fill(layer->channels),
		.in_width = (unsigned)layer_width(in),
		.in_height = (unsigned)layer_height(in),
		.width = (unsigned)layer_width(out),
		.height = (unsigned)layer_height(out),
		.groups = (unsigned)(nn_fill(layer->channels) / NN_LANES),
		.taps_x = layer->window.taps[1],
		.taps_y = layer->window.taps[0],
		.stride_x = layer->window.stride[1],
		.stride_y = layer->window.stride[0],
		.dilation_x = layer->window.dilation[1],
		.dilation_y = layer->window.dilation[0],
		.left = layer->window.before[1],
		.top = layer->window.before[0],
		.finish = layer_finish(layer, step),
	};

	(void)net;
	layer->kernel->depthwise(&job);
}

/* A layer of so many weights, all zero; its slope is 1: no rectifier. */
static int layer_new(struct build *build, size_t channels, size_t inputs, const unsigned taps[2],
		     struct layer **out)
{
	struct layer *layer = nn_alloc(&build->net->space, sizeof(*layer));
	size_t filled = nn_fill(channels);

	if (!layer)
		return BM_ENOMEM;
	layer->channels = channels;
	layer->inputs = inputs;
	layer->weights =
		nn_alloc(&build->space, channels * inputs * taps[0] * taps[1] * sizeof(float));
	layer->bias = nn_alloc(&build->net->space, filled * sizeof(float));
	layer->slope = nn_alloc(&build->net->space, filled * sizeof(float));
	if (!layer->weights || !layer->bias || !layer->slope)
		return BM_ENOMEM;
	for (size_t i = 0; i < filled; i++)
		layer->slope[i] = 1;
	for (unsigned i = 0; i < 2; i++) {
		layer->window.taps[i] = taps[i];
		layer->window.stride[i] = layer->window.dilation[i] = 1;
	}
	layer->kernel = build->net->kernel;
	*out = layer;
	return 0;
}

/* Appends the step of a layer; what follows may become part of it. */
static int layer_add(struct build *build, struct build_node *node, struct layer *layer,
		     struct nn_tensor *in, const size_t *dim)
{
	int error = build_tensor(build, in->rank, dim, &node->out);

	if (error)
		return error;
	build->net->work += (uint64_t)layer_width(node->out) * layer_height(node->out) *
			    layer->channels * layer->inputs * layer_taps(layer);
	if (build->net->work > build->options->max_work)
		return onnx_fail(&build->reader, BM_EINVAL, "it needs too many multiplications");
	error = build_step(build, layer->depthwise ? layer_filter : layer_multiply, in, NULL,
			   node->out, layer);
	if (!error)
		node->out->open = build->last;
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

/* The bias, a constant for each channel where there is one. */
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

/* Pixels with their channels side by side, and filled up where a step works in lanes. */
static int layer_input(struct build *build, struct nn_tensor *in, bool lanes,
		       struct nn_tensor **out)
{
	bool rows =
		in->dim[2] == 1 || in->dim[3] == 1 || in->stride[2] == in->dim[3] * in->stride[3];

	*out = in;
	if (!lanes && !nn_is_constant(in) && rows && (in->dim[1] == 1 || in->stride[1] == 1))
		return 0;
	return build_usual(build, in, out);
}

int build_conv(struct build *build, struct build_node *node)
{
	struct nn_tensor *in = node->in[0];
	const struct nn_tensor *weights = node->in[1];
	int64_t groups = build_int(node, "group", 1);
	size_t dim[4] = {1};
	struct layer *layer;
	int error;

	if (in->ints || in->rank != 4 || in->dim[0] != 1 || !weights->data || weights->rank != 4 ||
	    !nn_count(weights) || weights->dim[2] > MAX_TAPS || weights->dim[3] > MAX_TAPS)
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
	memcpy(layer->weights, weights->data, nn_count(weights) * sizeof(float));
	layer->depthwise = groups > 1;
	error = build_window(build, node, &layer->window, dim);
	if (!error)
		error = layer_read_bias(build, node, layer);
	if (!error)
		error = layer_input(build, in, layer->depthwise, &in);
	return error ? error : layer_add(build, node, layer, in, dim);
}

/* A matrix [inputs][channels], or the other way round where it is turned. */
static int layer_connect(struct build *build, struct build_node *node, bool turned)
{
	struct nn_tensor *in = node->in[0];
	const struct nn_tensor *weights = node->in[1];
	size_t inputs, channels;
	struct layer *layer;
	int error;

	if (in->ints || in->rank != 2 || !weights->data || weights->rank != 2 ||
	    weights->dim[turned] != in->dim[1] || !weights->dim[!turned])
		return build_refuse(build, node, "is not of a vector with constant weights");
	inputs = in->dim[1];
	channels = weights->dim[!turned];
	error = layer_new(build, channels, inputs, (unsigned[]){1, 1}, &layer);
	if (error)
		return error;
	for (size_t c = 0; c < channels; c++)
		for (size_t i = 0; i < inputs; i++)
			layer->weights[c * inputs + i] =
				weights->data[c * weights->stride[!turned] +
					      i * weights->stride[turned]];
	error = layer_read_bias(build, node, layer);
	if (!error)
		error = build_usual(build, in, &in);
	return error ? error : layer_add(build, node, layer, in, (size_t[]){in->dim[0], channels});
}

int build_matmul(struct build *build, struct build_node *node)
{
	return layer_connect(build, node, false);
}

int build_gemm(struct build *build, struct build_node *node)
{
	/* NOLINTNEXTLINE(clang-diagnostic-float-equal) */
	if (build_float(node, "alpha", 1) != 1 || build_float(node, "beta", 1) != 1 ||
	    build_int(node, "transA", 0))
		return build_refuse(build, node, "does more than multiply and add");
	return layer_connect(build, node, build_int(node, "transB", 0) == 1);
}

/*
 * The layer that fills an input, with which the node's result is the input's; or, where none
 * can do more, a new one that so far changes nothing. NULL for an error.
 */
static struct layer *layer_open(struct build *build, struct build_node *node, unsigned in,
				bool scales, int *error)
{
	struct nn_tensor *tensor = node->in[in];
	struct layer *layer = tensor->open ? tensor->open->how : NULL;

	if (layer && node->only[in] && !layer->rectified && !(scales && tensor->open->with)) {
		node->out = tensor;
		return layer;
	}
	if (nn_is_constant(tensor) || (tensor->rank != 4 && tensor->rank != 2)) {
		*error = build_refuse(build, node, "is not of a picture or a vector");
		return NULL;
	}
	*error = layer_new(build, tensor->dim[1], 1, (unsigned[]){1, 1}, &layer);
	if (*error)
		return NULL;
	layer->depthwise = true;
	for (size_t i = 0; i < layer->channels; i++)
		layer->weights[i] = 1;
	*error = build_usual(build, tensor, &tensor);
	if (!*error)
		*error = layer_add(build, node, layer, tensor, tensor->dim);
	return *error ? NULL : layer;
}

int build_scale(struct build *build, struct build_node *node, unsigned in, const float *factor,
		const float *summand)
{
	int error = 0;
	struct layer *layer = layer_open(build, node, in, true, &error);
	size_t n;

	if (!layer)
		return error;
	n = layer->inputs * layer_taps(layer);
	for (size_t c = 0; c < layer->channels; c++) {
		for (size_t i = 0; i < n; i++)
			layer->weights[c * n + i] *= factor[c];
		layer->bias[c] = layer->bias[c] * factor[c] + summand[c];
	}
	return 0;
}

const float *build_by_channel(struct build *build, const struct nn_tensor *constant,
			      const struct nn_tensor *like)
{
	size_t n = like->rank > 1 ? like->dim[1] : 0, count;
	float *values;

	if (!constant->data || (like->rank != 4 && like->rank != 2) || constant->rank > like->rank)
		return NULL;
	count = nn_count(constant);
	/* Shapes are aligned at their last dimension. */
	if (count != 1 && (count != n || constant->rank + 1 < like->rank ||
			   constant->dim[constant->rank + 1 - like->rank] != n))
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

/* What falls below zero is multiplied by a slope: all of a rectifier. */
static int layer_rectify(struct build *build, struct build_node *node, const float *slope,
			 float everywhere)
{
	int error = 0;
	struct layer *layer = layer_open(build, node, 0, false, &error);

	if (!layer)
		return error;
	layer->rectified = true;
	for (size_t i = 0; i < layer->channels; i++)
		layer->slope[i] = slope ? slope[i] : everywhere;
	return 0;
}

int build_relu(struct build *build, struct build_node *node)
{
	return layer_rectify(build, node, NULL, 0);
}

int build_leaky_relu(struct build *build, struct build_node *node)
{
	return layer_rectify(build, node, NULL, build_float(node, "alpha", 0.01f));
}

int build_prelu(struct build *build, struct build_node *node)
{
	const float *slope = build_by_channel(build, node->in[1], node->in[0]);

	return slope ? layer_rectify(build, node, slope, 0)
		     : build_refuse(build, node, "has no constant for each channel");
}

/* Whether a layer's step can read the tensor: it is there by then, and lies as the result does. */
static bool layer_can_add(const struct nn_step *step, const struct nn_tensor *tensor)
{
	if (nn_is_constant(tensor) || tensor->rank != step->out->rank ||
	    tensor->buffer->written >= step->number)
		return false;
	for (unsigned i = 0; i < tensor->rank; i++) {
		if (tensor->dim[i] != step->out->dim[i] ||
		    (tensor->dim[i] > 1 && tensor->stride[i] != step->out->stride[i]))
			return false;
	}
	return true;
}

bool build_residual(struct build_node *node)
{
	for (unsigned i = 0; i < 2; i++) {
		struct nn_tensor *other = node->in[!i];
		struct nn_step *step = node->in[i]->open;
		const struct layer *layer = step ? step->how : NULL;

		if (!step || !node->only[i] || layer->rectified || step->with ||
		    !layer_can_add(step, other))
			continue;
		step->with = other;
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
	for (size_t i = 0; i < layer->channels * layer_taps(layer); i++)
		layer->weights[i] = 1 / (float)layer_taps(layer);
	error = build_window(build, node, &layer->window, dim);
	if (!error)
		error = build_usual(build, in, &in);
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

/* Weights in the order in which pixels are gathered: the inputs of one tap side by side. */
static int layer_pack_dense(struct build *build, struct layer *layer)
{
	size_t taps = layer_taps(layer), k = layer->inputs * taps;
	float *turned = nn_alloc(&build->space, layer->channels * k * sizeof(float));
	float *packed = nn_alloc(&build->net->space, nn_packed_bytes(layer->channels, k));

	if (!turned || !packed)
		return BM_ENOMEM;
	for (size_t c = 0; c < layer->channels; c++)
		for (size_t i = 0; i < k; i++)
			turned[c * k + i] = layer->weights[c * k + i % layer->inputs * taps +
							   i / layer->inputs];
	layer->kernel->pack(turned, layer->channels, k, packed);
	layer->weights = packed;
	return 0;
}

static int layer_pack_filter(struct build *build, struct layer *layer)
{
	size_t taps = layer_taps(layer), filled = nn_fill(layer->channels);
	float *packed = nn_alloc(&build->net->space, taps * filled * sizeof(float));

	if (!packed)
		return BM_ENOMEM;
	for (size_t c = 0; c < layer->channels; c++)
		for (size_t tap = 0; tap < taps; tap++)
			packed[tap * filled + c] = layer->weights[c * taps + tap];
	layer->weights = packed;
	return 0;
}

/* Whether the input's pixels are what is multiplied, one after another. */
static bool layer_is_direct(const struct layer *layer)
{
	return layer_taps(layer) == 1 && layer->window.stride[0] == 1 &&
	       layer->window.stride[1] == 1 && !layer->window.before[0] && !layer->window.before[1];
}

static int layer_finish_dense(struct build *build, const struct nn_step *step)
{
	struct layer *layer = step->how;
	struct nn *net = build->net;
	size_t k = layer->inputs * layer_taps(layer), width = layer_width(step->out);
	size_t pixels = width * layer_height(step->out), room;

	if (k >= MIN_BF16)
		layer->kernel = net->dense;
	if (!layer_is_direct(layer)) {
		layer->rows = PATCHES_BYTES / (width * k * sizeof(float)) + MIN_PATCHES / width + 1;
		if (layer->rows > layer_height(step->out))
			layer->rows = layer_height(step->out);
		pixels = layer->rows * width;
		room = pixels * k + NN_LANES;
		net->patches_len = room > net->patches_len ? room : net->patches_len;
	}
	room = layer->kernel == net->kernel ? 0 : pixels * (k + 1) + NN_LANES;
	net->scratch_len = room > net->scratch_len ? room : net->scratch_len;
	return layer_pack_dense(build, layer);
}

int build_finish_layers(struct build *build)
{
	int error = 0;

	for (struct nn_step *step = build->net->steps; !error && step; step = step->next) {
		if (step->run == layer_multiply)
			error = layer_finish_dense(build, step);
		else if (step->run == layer_filter)
			error = layer_pack_filter(build, step->how);
	}
	return error;
}
