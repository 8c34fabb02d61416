/* Chooses how each layer is computed: its kernel, its algorithm, and the chain that it joins. */
#include "build.h"
#include "face/nn/run/layer.h"

/* An im2col buffer should fit the L1 cache, and have enough pixels to fill the tiles. */
#define IM2COL_BYTES      32768
#define IM2COL_MIN_PIXELS 24
/* Below this many products for a sum, rounding to 16 bits costs more than it saves. */
#define MIN_PAIRS 32
/* Integers cost more for each input and each result. In longer sums, their steps are too coarse. */
#define INT16_MIN_CHANNELS 48
#define INT16_MIN_WEIGHTS  3000
/* Narrow layers come first, where trained maps have offsets that leave little of eight bits. */
#define BF16_MIN_INPUTS 65

/* In shallower sums, eight bits gain little time, and their errors are amplified most. */
#define INT8_MIN_INPUTS 64
/* Bytes: a map that is worth it, the rows that are held, and weights that run past each band. */
#define CHAIN_MIN_MAP     (1 << 20)
#define CHAIN_HELD        (192 << 10)
#define CHAIN_MAX_WEIGHTS (64 << 10)

/* Returns whether the layer is a 1x1 convolution that needs no im2col. */
static bool plan_is_pointwise(const struct layer *layer)
{
	return layer_taps(layer) == 1 && layer->window.stride[0] == 1 &&
	       layer->window.stride[1] == 1 && !layer->window.before[0] && !layer->window.before[1];
}

/* Returns whether the kernel is faster for this layer than float32, and accurate enough. */
static bool plan_suits(const struct nn_kernel *kernel, const struct layer *layer)
{
	const size_t k = layer->inputs * layer_taps(layer), n = nn_pad_to_lanes(layer->channels);
	const bool integers = k >= MIN_PAIRS && k <= NN_MAX_INT_DEPTH && n >= INT16_MIN_CHANNELS &&
			      k * n >= INT16_MIN_WEIGHTS;

	switch (kernel->precision) {
	case NN_INT8:
		return integers && layer_taps(layer) == 1 && k >= INT8_MIN_INPUTS;
	case NN_BF16:
		return layer->inputs >= BF16_MIN_INPUTS;
	default:
		return integers;
	}
}

/* Returns the network's dense kernel if it suits the layer, or else the int16 or float32 kernel. */
static const struct nn_kernel *plan_kernel(const struct nn *net, const struct layer *layer)
{
	const struct nn_kernel *int16 = nn_kernel_for(net->kernel, NN_INT16);

	if (net->dense == net->kernel || plan_suits(net->dense, layer))
		return net->dense;
	return plan_suits(int16, layer) ? int16 : net->kernel;
}

static int plan_layer(struct nn *net, const struct nn_step *step)
{
	struct layer *layer = step->params;
	size_t k = layer->inputs * layer_taps(layer), width = layer_width(step->out);
	size_t pixels = width * layer_height(step->out);

	if (layer->depthwise)
		return 0;
	layer->kernel = plan_kernel(net, layer);
	if (conv_direct_suits(step))
		return conv_direct_plan(net, step);
	layer->tile = winograd_choose(step);
	if (layer->tile) {
		layer->zeros = nn_alloc(&net->space, layer_widest(layer) * sizeof(float));
		if (!layer->zeros)
			return BM_ENOMEM;
		pixels = winograd_block(layer);
		nn_reserve(&net->im2col_len, winograd_room(layer));
	} else if (!plan_is_pointwise(layer)) {
		layer->rows =
			IM2COL_BYTES / (width * k * sizeof(float)) + IM2COL_MIN_PIXELS / width + 1;
		if (layer->rows > layer_height(step->out))
			layer->rows = layer_height(step->out);
		pixels = layer->rows * width;
		nn_reserve(&net->im2col_len, pixels * k + NN_LANES);
	}
	if (layer->kernel != net->kernel)
		nn_reserve(&net->scratch_len, pixels * (layer_depth(layer) + 1) + NN_LANES);
	return 0;
}

static bool plan_chain_takes(const struct nn_step *step)
{
	const struct layer *layer = step->params;

	return step->run == convolve_run && !layer->tile &&
	       layer_matrix_bytes(layer) <= CHAIN_MAX_WEIGHTS;
}

/* Whether a step's result is large, and read by the next one alone, as it was written. */
static bool plan_chain_joins(const struct nn_step *step, const struct nn_step *next)
{
	const struct nn_buffer *map = step->out->buffer;

	return next && plan_chain_takes(step) && plan_chain_takes(next) && next->in == step->out &&
	       map->last == next->number && (!next->in2 || next->in2->buffer != map) &&
	       map->len * sizeof(float) >= CHAIN_MIN_MAP && layer_height(step->out) > 1;
}

static void plan_chain_keep(const struct nn_tensor *tensor, unsigned until)
{
	if (tensor && tensor->buffer->last < until)
		tensor->buffer->last = until;
}

static void plan_chain_join(const struct nn_step *source, const struct nn_step *step)
{
	const size_t pitch = layer_row_pitch(step->in);
	struct layer *layer = step->params;

	layer->source = source;
	((struct layer *)source->params)->chained = true;
	for (layer->band = 1;
	     layer_reach(layer, 0, layer->band + 1) * pitch * sizeof(float) <= CHAIN_HELD;)
		layer->band++;
	if (layer_reach(layer, 0, layer->band) < layer_height(step->in))
		step->in->buffer->len = layer_reach(layer, 0, layer->band) * pitch;
	/* All of the chain is computed in its last step. */
	for (; source; source = ((const struct layer *)source->params)->source) {
		plan_chain_keep(source->in, step->number);
		plan_chain_keep(source->in2, step->number);
	}
}

static void plan_chains(struct nn *net)
{
	unsigned layers = 1;

	for (const struct nn_step *step = net->steps; step; step = step->next) {
		layers = layers < CHAIN_MAX_LAYERS && plan_chain_joins(step, step->next)
				 ? layers + 1
				 : 1;
		if (layers > 1)
			plan_chain_join(step, step->next);
	}
}

/* If only a direct convolution reads the picture, the whole picture is never held in floats. */
static void plan_reader(struct nn *net)
{
	const struct nn_step *step = net->steps;
	const struct nn_tensor *input = net->input;

	if (!step || step->run != convolve_run || !((const struct layer *)step->params)->runs ||
	    step->in != input || step->in2 || input->buffer->last != step->number)
		return;
	net->reader = step;
	input->buffer->len = NN_LANES;
}

int build_plan_layers(struct nn *net)
{
	int error = 0;

	for (const struct nn_step *step = net->steps; !error && step; step = step->next)
		if (step->run == convolve_run)
			error = plan_layer(net, step);
	if (error)
		return error;
	plan_reader(net);
	plan_chains(net);
	return 0;
}
