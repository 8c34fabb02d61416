/* Reads from an ONNX file what a manifest has to say about a recogniser. */
#include <stdlib.h>

#include "base/file.h"
#include "face/nn/onnx/onnx.h"
#include "new.h"

/* Where the file leaves the size open: that of ArcFace and its successors. */
#define RECOGNISER_SIDE 112
/* Nodes before the end among which the last feature map is looked for. */
#define RECOGNISER_TAIL 24

struct inspection {
	struct bytes file;
	struct onnx_graph graph;
	struct nn_room *room;
	char message[NN_MESSAGE_LEN];
};

/* Older files list their constants as inputs, too. */
static const struct onnx_end *recogniser_find_input(const struct onnx_graph *graph)
{
	const struct onnx_end *input = NULL;

	for (unsigned i = 0; i < graph->n_inputs; i++) {
		unsigned t = 0;

		while (t < graph->n_tensors &&
		       !onnx_same(graph->tensors[t].name, graph->inputs[i].name))
			t++;
		if (t < graph->n_tensors)
			continue;
		if (input)
			return NULL;
		input = &graph->inputs[i];
	}
	return input;
}

static int recogniser_read_ends(struct onnx_reader *reader, const struct onnx_graph *graph,
				struct recogniser *out)
{
	const struct onnx_end *in = recogniser_find_input(graph);

	if (!in || in->rank != 4 || (in->dim[1] != 1 && in->dim[1] != 3) || !graph->n_outputs)
		return onnx_fail(reader, BM_EINVAL,
				 "its input is not one picture with the channels first");
	out->channels = in->dim[1];
	out->side = in->dim[2] ?: RECOGNISER_SIDE;
	if (in->dim[2] != in->dim[3] || out->side < 16 || out->side > 2048)
		return onnx_fail(reader, BM_EINVAL, "its input has %u by %u pixels", in->dim[3],
				 in->dim[2]);
	out->dim = graph->outputs->rank > 1 ? graph->outputs->dim[1] : 0;
	return 0;
}

static int recogniser_open(struct inspection *in, const struct recogniser *r, struct nn **out)
{
	const struct nn_options options = {.room = in->room,
					   .width = r->side,
					   .height = r->side,
					   .max_work = UINT64_MAX / 2,
					   .inner = *r->layer ? r->layer : NULL};

	return nn_open(in->file.data, in->file.len, &options, out, in->message);
}

/* The last node whose output has more than one pixel. Loading the network is what gives shapes. */
static int recogniser_find_layer(struct inspection *in, struct recogniser *r)
{
	for (unsigned back = 2; back <= RECOGNISER_TAIL && back <= in->graph.n_nodes; back++) {
		const struct bytes name = in->graph.nodes[in->graph.n_nodes - back].name;
		size_t len = 0, channels = 0;
		struct nn *net;
		int error;

		if (!name.len || name.len >= sizeof(r->layer))
			continue;
		snprintf(r->layer, sizeof(r->layer), "%.*s", (int)name.len, name.data);
		error = strpbrk(r->layer, "\"\\\n") ? BM_EINVAL : recogniser_open(in, r, &net);
		if (error == BM_ENOMEM)
			return error;
		if (error)
			continue;
		(void)nn_output(net, r->layer, &len, &channels);
		nn_close(net);
		if (channels > 1 && len > channels && 2 * channels <= PACK_MAX_FEATURES)
			return 0;
	}
	*r->layer = '\0';
	return 0;
}

/* A network that needs what is not built in is left to the workers' OpenCV. */
static int recogniser_load(struct inspection *in, struct recogniser *r)
{
	size_t len = 0, channels = 0;
	struct nn *net;
	int error = recogniser_open(in, r, &net);

	if (error == BM_EINVAL)
		return complain(0, "warning: OpenCV has to run this network, which is slower: %s",
				in->message);
	if (error)
		return error;
	(void)nn_output(net, NULL, &len, &channels);
	r->dim = (unsigned)len;
	r->work = nn_work(net);
	nn_close(net);
	return 0;
}

static int recogniser_read(struct inspection *in, struct recogniser *out)
{
	struct nn_space space;
	struct onnx_reader reader = {&space, in->message};
	int error = nn_space_open(&space, NN_MAX_MEMORY);

	if (error)
		return error;
	error = onnx_read(&reader, in->file, &in->graph);
	if (!error)
		error = recogniser_read_ends(&reader, &in->graph, out) ?: recogniser_load(in, out);
	if (!error && (!out->dim || out->dim % 16 || out->dim > PACK_MAX_DIM))
		error = onnx_fail(&reader, BM_EINVAL, "its output has %u values", out->dim);
	if (!error && out->work)
		error = recogniser_find_layer(in, out);
	nn_space_close(&space);
	return error;
}

int recogniser_inspect(const struct origin *origin, struct recogniser *out)
{
	static const char pointer[] = "version https://git-lfs";
	struct inspection in = {0};
	uint8_t *data;
	int error = file_read(origin->path, NN_MAX_BYTES, &data, &in.file.len);

	*out = (struct recogniser){0};
	if (error)
		return complain(error, "%s cannot be read: %m; a recogniser may have %u MiB",
				origin->path, NN_MAX_BYTES >> 20);
	in.file.data = data;
	error = nn_room_open(&in.room) ?: recogniser_read(&in, out);
	if (error && !strncmp((char *)data, pointer, strlen(pointer)))
		complain(0, "%s is a pointer of Git LFS; run git lfs pull", origin->file);
	else if (error && error != BM_ENOMEM)
		complain(0,
			 "%s is not a usable recogniser: %s; name a float32 ONNX network that "
			 "turns one square picture into 16 to %d values, a multiple of 16",
			 origin->file, in.message, PACK_MAX_DIM);
	nn_room_close(in.room);
	free(data);
	return error;
}
