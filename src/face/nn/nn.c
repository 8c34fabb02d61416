#include "nn.h"

#include <stdlib.h>
#include <sys/mman.h>

#include "face/nn/build/build.h"

int nn_room_open(struct nn_room **out)
{
	struct nn_room *room = calloc(1, sizeof(*room));
	int error = room ? nn_space_open(&room->space, NN_ROOM_BYTES) : BM_ENOMEM;

	if (error) {
		free(room);
		return error;
	}
	/* If this fails, forked processes copy the room's pages, which only costs time. */
	(void)madvise(room->space.start, NN_ROOM_BYTES, MADV_WIPEONFORK);
	*out = room;
	return 0;
}

void nn_room_close(struct nn_room *room)
{
	if (room)
		nn_space_close(&room->space);
	free(room);
}

int nn_open(const uint8_t *file, size_t len, const struct nn_options *options, struct nn **out,
	    char message[NN_MESSAGE_LEN])
{
	struct nn *net = calloc(1, sizeof(*net));
	int error;

	message[0] = '\0';
	if (!net)
		return BM_ENOMEM;
	net->kernel = options->kernel ? options->kernel : nn_kernel_at(0);
	net->dense = nn_kernel_for(net->kernel, options->precision);
	error = nn_space_open(&net->space, NN_MAX_MEMORY);
	if (!error)
		error = build_net(net, (struct bytes){file, len}, options, message);
	if (!error)
		error = build_plan_memory(net, options->room, message);
	if (!error)
		error = nn_space_seal(&net->space);
	if (error == BM_ENOMEM)
		strcpy(message, "there is not enough memory for it");
	if (error) {
		nn_close(net);
		return error;
	}
	*out = net;
	return 0;
}

void nn_close(struct nn *net)
{
	if (!net)
		return;
	nn_space_close(&net->space);
	nn_space_close(&net->weights);
	free(net);
}

static const struct nn_result *nn_find_result(const struct nn *net, const char *name)
{
	for (unsigned i = 0; i < net->n_results; i++) {
		if (!name || onnx_is(net->results[i].name, name))
			return &net->results[i];
	}
	return NULL;
}

const float *nn_output(const struct nn *net, const char *name, size_t *len, size_t *channels)
{
	const struct nn_result *result = nn_find_result(net, name);

	if (!result)
		return NULL;
	*len = result->len;
	*channels = result->tensor->rank > 1 ? result->tensor->dim[1] : 1;
	return result->tensor->data;
}

bool nn_output_is_nhwc(const struct nn *net, const char *name)
{
	const struct nn_result *result = nn_find_result(net, name);

	return result && result->is_nhwc;
}

unsigned nn_channels(const struct nn *net)
{
	return (unsigned)net->input->dim[1];
}

uint64_t nn_work(const struct nn *net)
{
	return net->work;
}

const char *nn_kernel_name(const struct nn *net)
{
	return net->dense->name;
}
