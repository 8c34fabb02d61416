/*
 * Removes dead channels. Weight decay lets up to a third of a mobile network's channels fade in
 * training. Such a network consists of blocks: a dense layer expands the channels, a depthwise
 * layer filters each, and a pointwise layer projects them. A channel is dead if its share in every
 * result of the block is below the rounding of float32. Its constant part moves into the bias.
 */
#include <math.h>

#include "build.h"
#include "face/nn/run/layer.h"

#define DEAD_SHARE 0x1p-24

struct dead_block {
	struct layer *expand, *filter, *project;
	/*
	 * For each channel, the most that the expanding weights and bias can move the filter's
	 * result. They are judged separately, because the size of the block's input is unknown.
	 */
	double *by_weights, *by_bias;
	size_t *dead, n_dead; /* the channels, in ascending order */
};

/* Returns whether the next step is a layer, and the only reader of all channels of this layer. */
static bool dead_feeds_next(const struct nn_step *step)
{
	const struct nn_step *next = step->next;
	const struct nn_tensor *map = step->out;

	if (step->run != convolve_run || step->in2 || !next || next->run != convolve_run ||
	    next->in->buffer != map->buffer || map->buffer->last != next->number ||
	    (next->in2 && next->in2->buffer == map->buffer))
		return false;
	/* A single pixel may have been flattened to a vector. */
	return next->in == map ||
	       (nn_count(map) == map->dim[1] && nn_count(next->in) == map->dim[1] &&
		next->in->dim[1] == map->dim[1] && next->in->stride[1] == 1);
}

static bool dead_find_block(const struct nn_step *step, struct dead_block *block)
{
	if (!dead_feeds_next(step) || !dead_feeds_next(step->next))
		return false;
	*block = (struct dead_block){.expand = step->params,
				     .filter = step->next->params,
				     .project = step->next->next->params};
	return !block->expand->depthwise && block->filter->depthwise &&
	       !block->project->depthwise && layer_taps(block->project) == 1;
}

/* Returns the most that the activation of a channel can amplify a change. */
static double dead_steepness(const struct layer *layer, size_t channel)
{
	return layer->slope ? fmax(1, fabs((double)layer->slope[channel])) : 1;
}

/* Returns the most that a channel changes if no input changes by more than 1. */
static double dead_gain(const struct layer *layer, size_t channel)
{
	double sum = 0;

	for (size_t tap = 0; tap < layer_taps(layer); tap++) {
		const uint8_t *stored = layer_stored(layer, channel, tap);
		const size_t fours = layer_is_in_order(layer) ? layer->inputs / 4 : 0;

		for (size_t i = 0; i < fours; i++) {
			const layer_four w = ((const layer_four *)(const void *)stored)[i];

			sum += fabs((double)w[0]) + fabs((double)w[1]) + fabs((double)w[2]) +
			       fabs((double)w[3]);
		}
		for (size_t i = 4 * fours; i < layer->inputs; i++)
			sum += fabs((double)layer_weight(layer, stored, i));
	}
	return sum * fabs((double)layer->factor[channel]) * dead_steepness(layer, channel);
}

/* Leaves only those channels in the list that do not matter to this result. */
static void dead_sift(struct dead_block *block, size_t result)
{
	const struct layer *project = block->project;
	const uint8_t *stored = layer_stored(project, result, 0);
	double by_weights = 0, by_bias = 0;
	size_t n = 0;

	for (size_t c = 0; c < project->inputs; c++) {
		const double size = fabs((double)layer_weight(project, stored, c));

		by_weights += block->by_weights[c] * size;
		by_bias += block->by_bias[c] * size;
	}
	for (size_t i = 0; isfinite(by_weights) && isfinite(by_bias) && i < block->n_dead; i++) {
		const size_t c = block->dead[i];
		const double size = fabs((double)layer_weight(project, stored, c));

		if (block->by_weights[c] * size <= DEAD_SHARE * by_weights &&
		    block->by_bias[c] * size <= DEAD_SHARE * by_bias)
			block->dead[n++] = c;
	}
	block->n_dead = n;
}

/* Lists the channels that matter to no result. */
static void dead_list(struct dead_block *block)
{
	const struct layer *expand = block->expand;

	for (size_t c = 0; c < expand->channels; c++) {
		const double gain = dead_gain(block->filter, c);

		block->by_weights[c] = gain * dead_gain(expand, c);
		block->by_bias[c] =
			gain * fabs((double)expand->bias[c]) * dead_steepness(expand, c);
		block->dead[block->n_dead++] = c;
	}
	for (size_t i = 0; i < block->project->channels && block->n_dead; i++)
		dead_sift(block, i);
}

/* A dead channel still has the filter's bias, which is added to the bias of each result. */
static void dead_fold(const struct dead_block *block, size_t channel)
{
	const struct layer *filter = block->filter, *project = block->project;
	float value = filter->bias[channel];

	if (filter->rectified && value < 0)
		value *= filter->slope ? filter->slope[channel] : 0;
	for (size_t i = 0; i < project->channels; i++)
		project->bias[i] += value * project->factor[i] *
				    layer_weight(project, layer_stored(project, i, 0), channel);
}

/* Leaves a layer and its result with the n kept channels. */
static void dead_narrow(const struct nn_step *step, const size_t *kept, size_t n)
{
	struct layer *layer = step->params;

	for (size_t c = 0; c < n; c++) {
		layer->factor[c] = layer->factor[kept[c]];
		layer->bias[c] = layer->bias[kept[c]];
		if (layer->slope)
			layer->slope[c] = layer->slope[kept[c]];
	}
	layer->kept_channels = kept;
	layer->channels = step->out->dim[1] = step->next->in->dim[1] = n;
	step->out->buffer->len = build_lay_out(step->out);
	build_lay_out(step->next->in);
}

static int dead_drop(struct build *build, const struct nn_step *step, struct dead_block *block)
{
	const size_t all = block->expand->channels;
	size_t n, *kept = nn_alloc(&build->space, all * sizeof(*kept));

	block->by_weights = nn_alloc(&build->space, all * sizeof(double));
	block->by_bias = nn_alloc(&build->space, all * sizeof(double));
	block->dead = nn_alloc(&build->space, all * sizeof(size_t));
	if (!kept || !block->by_weights || !block->by_bias || !block->dead)
		return BM_ENOMEM;
	dead_list(block);
	n = all - block->n_dead;
	if (!n || n == all)
		return 0;
	for (size_t c = 0, i = 0; c < all; c++) {
		if (i < block->n_dead && block->dead[i] == c)
			dead_fold(block, block->dead[i++]);
		else
			kept[c - i] = c;
	}
	dead_narrow(step, kept, n);
	dead_narrow(step->next, kept, n);
	block->project->kept_inputs = kept;
	block->project->inputs = n;
	return 0;
}

int build_drop_dead_channels(struct build *build)
{
	struct dead_block block;
	int error = 0;

	for (const struct nn_step *step = build->net->steps; !error && step; step = step->next)
		if (dead_find_block(step, &block))
			error = dead_drop(build, step, &block);
	return error;
}
