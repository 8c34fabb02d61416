/* The networks of src/face/nn as a shared library with plain arguments, for bench/recognisers. */
#include "recognisers.h"

#include <stdlib.h>

#include "face/nn/kernels/kernel.h"

/* The name of a kernel, fastest first; NULL where this processor has no such. */
const char *recognisers_kernel(size_t index, enum nn_precision precision)
{
	const struct nn_kernel *kernel = nn_kernel_at(index);

	if (!kernel || nn_kernel_for(kernel, precision)->precision != precision)
		return NULL;
	return nn_kernel_for(kernel, precision)->name;
}

struct nn *recognisers_open(const uint8_t *file, size_t len, unsigned width, unsigned height,
			    size_t kernel, enum nn_precision precision,
			    char message[NN_MESSAGE_LEN])
{
	static struct nn_room *room;
	struct nn_options options = {.width = width,
				     .height = height,
				     .max_work = UINT64_MAX,
				     .precision = precision,
				     .kernel = nn_kernel_at(kernel)};
	struct nn *net;

	if (!room && nn_room_open(&room))
		return NULL;
	options.room = room;
	return nn_open(file, len, &options, &net, message) ? NULL : net;
}

/* Returns the first output. */
const float *recognisers_run(struct nn *net, const uint8_t *samples, size_t pitch, float mean,
			     float scale, size_t *len)
{
	size_t channels;

	nn_run(net, &(struct nn_picture){samples, pitch, mean, scale});
	return nn_output(net, NULL, len, &channels);
}
