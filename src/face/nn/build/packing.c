/*
 * Packs the file's weights for the kernels, one group of channels at a time, so a network is never
 * held twice. Nothing is packed if another process has already done it.
 */
#include <stdlib.h>

#include "build.h"
#include "face/nn/run/layer.h"
#include "weights.h"

static void packing_read_row(const struct layer *layer, const uint8_t *stored, float factor,
			     size_t i, size_t end, float *restrict to)
{
	const bool is_in_order = layer_is_in_order(layer);

	for (; is_in_order && i + 4 <= end; i += 4)
		*(layer_four *)(to + i) =
			*(const layer_four *)(const void *)(stored + i * sizeof(float)) * factor;
	for (; i < end; i++)
		to[i] = layer_weight(layer, stored, i) * factor;
}

/* Reads the weights of n channels in the order of im2col: [channel][tap][input]. */
static void packing_read(const struct layer *layer, size_t first, size_t n, float *restrict to)
{
	const size_t taps = layer_taps(layer);
	/* A transposed matrix is read in squares, which are few cache lines. */
	const size_t width = layer->stride[1] > taps ? NN_LANES : layer->inputs;

	for (size_t start = 0; start < layer->inputs; start += width) {
		const size_t end = start + width < layer->inputs ? start + width : layer->inputs;

		for (size_t row = 0; row < n * taps; row++) {
			const size_t c = first + row / taps;
			const uint8_t *stored = layer_stored(layer, c, row % taps);
			const float factor = layer->factor[c];

			packing_read_row(layer, stored, factor, start, end,
					 to + row * layer->inputs);
		}
	}
}

/* Floats from one of Winograd's points to the next, of a group's weights. */
static size_t packing_point_pitch(const struct layer *layer)
{
	return NN_LANES * (layer->inputs + 1);
}

static void packing_group(const struct layer *layer, size_t first, float *read, void *to)
{
	size_t n = layer->channels - first < NN_LANES ? layer->channels - first : NN_LANES;
	size_t k = layer->inputs * layer_taps(layer), pitch = packing_point_pitch(layer);
	float *matrices = layer->tile ? read + NN_LANES * k : read;

	packing_read(layer, first, n, read);
	for (size_t c = 0; layer->tile && c < n; c++)
		winograd_weights(layer, read + c * k, pitch, matrices + c * layer->inputs);
	to = (char *)to + nn_packed_bytes(layer->kernel, first, layer_depth(layer));
	for (size_t i = 0; i < layer_matrices(layer); i++)
		layer->kernel->pack(matrices + i * pitch, n, layer_depth(layer),
				    (char *)to + i * layer_matrix_bytes(layer));
}

static int packing_layer(const struct layer *layer, char *to)
{
	float *read = calloc(layer_taps(layer) + layer_matrices(layer),
			     packing_point_pitch(layer) * sizeof(float));

	if (!read)
		return BM_ENOMEM;
	for (size_t first = 0; first < layer->channels; first += NN_LANES)
		packing_group(layer, first, read, to + layer->offset);
	free(read);
	return 0;
}

static int packing_fill(const struct nn *net, char *to)
{
	int error = 0;

	for (const struct nn_step *step = net->steps; !error && step; step = step->next)
		if (step->run == convolve_run)
			error = packing_layer(step->params, to);
	return error;
}

/* Assigns a layer the next offset among the weights. */
static void packing_place(struct layer *layer, struct weights_source *source)
{
	const uint64_t facts[] = {
		source->layout,
		source->len,
		layer->tile,
		layer->kernel->precision,
		bytes_checksum(layer->factor, layer->channels * sizeof(float)),
	};

	layer->offset = source->len;
	source->len += layer_matrices(layer) * layer_matrix_bytes(layer);
	source->layout = bytes_checksum(facts, sizeof(facts));
}

int build_pack_weights(struct build *build)
{
	struct weights_source source = {
		.fill = packing_fill, .net = build->net, .space = &build->net->space};

	for (const struct nn_step *step = build->net->steps; step; step = step->next)
		if (step->run == convolve_run)
			packing_place(step->params, &source);
	if (source.len > NN_MAX_WEIGHTS)
		return onnx_fail(&build->reader, BM_EINVAL, "its weights need more than %u MiB",
				 NN_MAX_WEIGHTS >> 20);
	return weights_open(&source, build->options->share, &build->net->weights);
}
