/*
 * A layer is a convolution with its fused batch norm, residual add and activation. convolve.c,
 * conv_direct.c and winograd.c run it.
 */
#ifndef FACE_NN_LAYER_H
#define FACE_NN_LAYER_H

#include <string.h>

#include "net.h"

#define MAX_TAPS         64 /* to a side */
#define CHAIN_MAX_LAYERS 16

struct layer {
	bool depthwise;
	bool rectified;  /* it has its activation, so nothing more can be fused */
	size_t channels; /* of the result */
	size_t inputs;   /* of which each result is a sum */
	struct nn_window window;
	float *bias;
	float *slope; /* NULL for ReLU */

	/* Until they are packed, weights are floats of the file times a factor for each channel. */
	const uint8_t *stored;
	size_t stride[4]; /* by channel, input, row and column */
	float *factor;
	/* The numbers in the file of the channels and inputs that remain. NULL if all remain. */
	const size_t *kept_channels, *kept_inputs;

	const struct nn_kernel *kernel;
	size_t offset;      /* of its packed weights in the network's, bytes */
	size_t rows;        /* result rows in one im2col or frame; 0 without either */
	size_t *runs;       /* offsets of a pixel's inputs in the frame; NULL without one */
	unsigned tile;      /* the size of Winograd's tiles, or 0 */
	const float *zeros; /* for those: layer_widest of them */

	const struct nn_step *source; /* the layer before it in a chain, or NULL */
	size_t band;                  /* with one: rows of the result that are computed at once */
	bool chained;                 /* it is a source */
};

/* The rows first to end of a layer's result, and the input that they are computed from. */
struct layer_band {
	size_t first, end;
	float *out;
	const float *in; /* row in_first */
	size_t in_first;
};

/* The step of every layer. The last layer of a chain also computes those before it. */
void convolve_run(const struct nn *net, const struct nn_step *step);

bool conv_direct_suits(const struct nn_step *step);
int conv_direct_plan(struct nn *net, const struct nn_step *step) BM_MUST_CHECK;
void conv_direct_run(const struct nn *net, const struct nn_step *step,
		     const struct layer_band *band);

/* The size of tiles for a dense layer; 0 where Winograd's method does not apply or pay. */
unsigned winograd_choose(const struct nn_step *step);
/* The most tiles that are computed together, and the floats that they need. */
size_t winograd_block(const struct layer *layer);
size_t winograd_room(const struct layer *layer);
/* One channel's weights, from [tap][input] to [point][input]. */
void winograd_weights(const struct layer *layer, const float *taps, size_t point_pitch,
		      float *points);
void winograd_run(const struct nn *net, const struct nn_step *step);

static inline size_t layer_taps(const struct layer *layer)
{
	return (size_t)layer->window.taps[0] * layer->window.taps[1];
}

/* Returns the address in the file of a channel's weights for one tap. */
static inline const uint8_t *layer_stored(const struct layer *layer, size_t channel, size_t tap)
{
	const size_t across = layer->window.taps[1], *by = layer->stride;
	const size_t c = layer->kept_channels ? layer->kept_channels[channel] : channel;

	return layer->stored +
	       (c * by[0] + tap / across * by[2] + tap % across * by[3]) * sizeof(float);
}

/* Returns one of those weights, without the channel's factor. */
static inline float layer_weight(const struct layer *layer, const uint8_t *stored, size_t input)
{
	const size_t i = layer->kept_inputs ? layer->kept_inputs[input] : input;
	float weight;

	memcpy(&weight, stored + i * layer->stride[1] * sizeof(float), sizeof(float));
	return weight;
}

typedef float layer_four __attribute__((vector_size(4 * sizeof(float)), aligned(1), may_alias));

/* Most weights are stored in order, and can be read four at a time. */
static inline bool layer_is_in_order(const struct layer *layer)
{
	return !layer->kept_inputs && layer->stride[1] == 1;
}

/* Returns the floats from one pixel of an NHWC tensor to the next. */
static inline size_t layer_pitch(const struct nn_tensor *tensor)
{
	if (tensor->rank == 2)
		return tensor->stride[0];
	return tensor->dim[3] > 1 ? tensor->stride[3] : tensor->stride[2];
}

/* Vectors are pixels in one row. */
static inline size_t layer_width(const struct nn_tensor *tensor)
{
	return tensor->dim[tensor->rank == 2 ? 0 : 3];
}

static inline size_t layer_height(const struct nn_tensor *tensor)
{
	return tensor->rank == 2 ? 1 : tensor->dim[2];
}

/* Floats from one row of pixels to the next. */
static inline size_t layer_row_pitch(const struct nn_tensor *tensor)
{
	return layer_width(tensor) * layer_pitch(tensor);
}

/* Returns the input pixels, with padding, that some results need along an axis. */
static inline size_t layer_reach(const struct layer *layer, unsigned axis, size_t results)
{
	const struct nn_window *window = &layer->window;

	return (results - 1) * window->stride[axis] +
	       (size_t)(window->taps[axis] - 1) * window->dilation[axis] + 1;
}

struct layer_rows {
	size_t first, end;
};

/* The rows of its input that a band is computed from. */
static inline struct layer_rows layer_needs(const struct nn_step *step,
					    const struct layer_band *band)
{
	const struct layer *layer = step->params;
	const size_t top = band->first * layer->window.stride[0], before = layer->window.before[0];
	const size_t end = top + layer_reach(layer, 0, band->end - band->first) - before;

	return (struct layer_rows){top > before ? top - before : 0,
				   end < layer_height(step->in) ? end : layer_height(step->in)};
}

/* Returns a row of the input, or NULL outside the picture. Rows before the first wrap round. */
static inline const float *layer_row(const struct nn_step *step, const struct layer_band *band,
				     size_t y)
{
	return y < layer_height(step->in)
		       ? band->in + (y - band->in_first) * layer_row_pitch(step->in)
		       : NULL;
}

/* Returns the epilogue for the results from this row on, which are written to out. */
static inline struct nn_epilogue layer_epilogue(const struct nn_step *step, size_t row, float *out)
{
	const struct layer *layer = step->params;

	return (struct nn_epilogue){
		.bias = layer->bias,
		.slope = layer->slope,
		.add = step->in2 ? step->in2->data + row * layer_row_pitch(step->out) : NULL,
		.add_pitch = layer_pitch(step->out),
		.out = out,
		.out_pitch = layer_pitch(step->out),
		.relu = layer->rectified && !layer->slope,
	};
}

static inline size_t layer_widest(const struct layer *layer)
{
	return nn_pad_to_lanes(layer->inputs > layer->channels ? layer->inputs : layer->channels);
}

/* Packed weights are one matrix, or one for each of Winograd's points. */
static inline size_t layer_matrices(const struct layer *layer)
{
	return layer->tile ? (size_t)(layer->tile + 2) * (layer->tile + 2) : 1;
}

/* Products in each sum. */
static inline size_t layer_depth(const struct layer *layer)
{
	return layer->inputs * (layer->tile ? 1 : layer_taps(layer));
}

/* Returns the matrix product of a pointwise layer. Other dense layers adapt it. */
static inline struct nn_matmul layer_job(const struct nn *net, const struct nn_step *step,
					 const struct layer_band *band)
{
	const struct layer *layer = step->params;

	return (struct nn_matmul){
		.in = layer_row(step, band, layer_needs(step, band).first),
		.in_pitch = layer_pitch(step->in),
		.weights = (const void *)(net->weights.start + layer->offset),
		.m = layer_width(step->out) * (band->end - band->first),
		.k = layer_depth(layer),
		.n = layer->channels,
		.scratch = net->scratch,
		.unfetched = net->unfetched,
		.epilogue = layer_epilogue(step, band->first, band->out),
	};
}

/*
 * Copies n floats, four at a time. The next copy overwrites the excess, and the last one has room
 * behind it.
 */
static inline void layer_copy(float *to, const float *from, size_t n)
{
	for (size_t i = 0; i < n; i += 4)
		memcpy(to + i, from + i, 4 * sizeof(float));
}

static inline size_t layer_matrix_bytes(const struct layer *layer)
{
	return nn_packed_bytes(layer->kernel, layer->channels, layer_depth(layer));
}

#endif
