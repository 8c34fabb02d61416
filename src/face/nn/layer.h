/*
 * A layer: a convolution with all that has become part of it. layer.c builds it, packing.c lays
 * out its weights, convolve.c, framed.c and winograd.c run it.
 */
#ifndef FACE_NN_LAYER_H
#define FACE_NN_LAYER_H

#include "build.h"

#define MAX_TAPS 64 /* to a side */

struct layer {
	bool depthwise;
	bool rectified;  /* nothing more can become part of it */
	size_t channels; /* of the result */
	size_t inputs;   /* of which each result is a sum */
	struct nn_window window;
	float *bias, *slope;

	/* Until they are packed, weights are floats of the file times a factor for each channel. */
	const uint8_t *stored;
	size_t stride[4]; /* by channel, input, row and column */
	float *factor;

	const struct nn_kernel *kernel;
	size_t offset; /* of its packed weights in the network's, bytes */
	size_t rows; /* of the result, whose pixels are gathered at once; 0 where none need to be */
	size_t *runs;       /* where a pixel's inputs begin in the frame; NULL without one */
	unsigned tile;      /* the size of Winograd's tiles, or 0 */
	const float *zeros; /* for those: layer_widest of them */
};

/* Chooses how a layer's step is computed, and reserves the room for that. */
int convolve_plan(struct nn *net, const struct nn_step *step) BM_MUST_CHECK;
void convolve_run(const struct nn *net, const struct nn_step *step);

bool framed_suits(const struct nn_step *step);
int framed_plan(struct nn *net, const struct nn_step *step) BM_MUST_CHECK;
void framed_run(const struct nn *net, const struct nn_step *step);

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

/* Floats from one pixel to the next, of a tensor whose channels are side by side. */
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

static inline struct nn_finish layer_finish(const struct layer *layer, const struct nn_step *step)
{
	struct nn_finish finish = {
		.bias = layer->bias,
		.slope = layer->rectified ? layer->slope : NULL,
		.out = step->out->data,
		.out_pitch = layer_pitch(step->out),
	};

	if (step->with) {
		finish.add = step->with->data;
		finish.add_pitch = finish.out_pitch;
	}
	return finish;
}

static inline size_t layer_widest(const struct layer *layer)
{
	return nn_fill(layer->inputs > layer->channels ? layer->inputs : layer->channels);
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

/* The product of a dense layer whose input's pixels are what is multiplied. */
static inline struct nn_matmul layer_job(const struct nn *net, const struct nn_step *step)
{
	const struct layer *layer = step->how;

	return (struct nn_matmul){
		.in = step->in->data,
		.in_pitch = layer_pitch(step->in),
		.weights = (const void *)(net->weights.start + layer->offset),
		.m = layer_width(step->out) * layer_height(step->out),
		.k = layer_depth(layer),
		.groups = nn_fill(layer->channels) / NN_LANES,
		.scratch = net->scratch,
		.finish = layer_finish(layer, step),
	};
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

static inline size_t layer_matrix_bytes(const struct layer *layer)
{
	return nn_packed_bytes(layer->kernel, layer->channels, layer_depth(layer));
}

#endif
