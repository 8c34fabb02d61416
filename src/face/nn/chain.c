/*
 * The first maps of a network do not fit the cache. Where only the next layer reads such a map, it
 * is never there whole: that layer holds some of its rows, and has more computed as it moves down.
 */
#include "layer.h"

/* Bytes: a map that is worth it, the rows that are held, and weights that run past each band. */
#define CHAIN_MIN_MAP     (1 << 20)
#define CHAIN_HELD        (192 << 10)
#define CHAIN_MAX_WEIGHTS (64 << 10)
#define CHAIN_MAX_LAYERS  16

static void chain_compute(const struct nn *net, const struct nn_step *step, struct layer_rows rows,
			  float *out, struct layer_rows *held);

/* Rows that are held already move up, and the source computes the others. */
static void chain_slide(const struct nn *net, const struct nn_step *step, struct layer_rows needed,
			struct layer_rows *held)
{
	const struct layer *layer = step->how;
	const size_t pitch = layer_row_pitch(step->in);
	const size_t kept = held->end > needed.first ? held->end - needed.first : 0;
	float *rows = step->in->data;

	if (kept)
		memmove(rows, rows + (needed.first - held->first) * pitch,
			kept * pitch * sizeof(float));
	*held = needed;
	needed.first += kept;
	chain_compute(net, layer->source, needed, rows + kept * pitch, held + 1);
}

/* held has the rows of this layer's input, then those of its source's, and so on. */
static void chain_compute(const struct nn *net, const struct nn_step *step, struct layer_rows rows,
			  float *out, struct layer_rows *held)
{
	const struct layer *layer = step->how;
	struct layer_band band = {.end = rows.first, .in = step->in->data};

	while (band.end < rows.end) {
		band.first = band.end;
		band.end = rows.end;
		band.out = out + (band.first - rows.first) * layer_row_pitch(step->out);
		if (layer->source) {
			if (band.end > band.first + layer->band)
				band.end = band.first + layer->band;
			chain_slide(net, step, layer_needs(step, &band), held);
			band.in_first = held->first;
		}
		convolve_band(net, step, &band);
	}
}

void chain_run(const struct nn *net, const struct nn_step *step)
{
	struct layer_rows held[CHAIN_MAX_LAYERS] = {0};

	chain_compute(net, step, (struct layer_rows){0, layer_height(step->out)}, step->out->data,
		      held);
}

static bool chain_takes(const struct nn_step *step)
{
	const struct layer *layer = step->how;

	return step->run == convolve_run && !layer->tile &&
	       layer_matrix_bytes(layer) <= CHAIN_MAX_WEIGHTS;
}

/* Whether a step's result is large, and read by the next one alone, as it was written. */
static bool chain_joins(const struct nn_step *step, const struct nn_step *next)
{
	const struct nn_buffer *map = step->out->buffer;

	return next && chain_takes(step) && chain_takes(next) && next->in == step->out &&
	       map->last == next->number && (!next->with || next->with->buffer != map) &&
	       map->len * sizeof(float) >= CHAIN_MIN_MAP && layer_height(step->out) > 1;
}

static void chain_keep(const struct nn_tensor *tensor, unsigned until)
{
	if (tensor && tensor->buffer->last < until)
		tensor->buffer->last = until;
}

static void chain_join(const struct nn_step *source, const struct nn_step *step)
{
	const size_t pitch = layer_row_pitch(step->in);
	struct layer *layer = step->how;

	layer->source = source;
	((struct layer *)source->how)->chained = true;
	for (layer->band = 1;
	     layer_reach(layer, 0, layer->band + 1) * pitch * sizeof(float) <= CHAIN_HELD;)
		layer->band++;
	if (layer_reach(layer, 0, layer->band) < layer_height(step->in))
		step->in->buffer->len = layer_reach(layer, 0, layer->band) * pitch;
	/* All of the chain is computed in its last step. */
	for (; source; source = ((const struct layer *)source->how)->source) {
		chain_keep(source->in, step->number);
		chain_keep(source->with, step->number);
	}
}

void chain_plan(struct nn *net)
{
	unsigned layers = 1;

	for (const struct nn_step *step = net->steps; step; step = step->next) {
		layers =
			layers < CHAIN_MAX_LAYERS && chain_joins(step, step->next) ? layers + 1 : 1;
		if (layers > 1)
			chain_join(step, step->next);
	}
}
