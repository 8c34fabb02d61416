#include "network.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "face/nn/nn.h"
#include "opencv.h"

#pragma weak opencv_open
#pragma weak opencv_close
#pragma weak opencv_run

struct network {
	const struct pack_model *model;
	struct nn *nn; /* NULL where OpenCV runs it */
	struct opencv_net *opencv;
};

/* Mapped, not read: workers that start together would each hold a copy of a large file. */
static int network_map(const char *path, void **file, size_t *len, char message[NN_MESSAGE_LEN])
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct stat status;

	*file = MAP_FAILED;
	if (fd >= 0 && !fstat(fd, &status)) {
		*len = (size_t)status.st_size;
		*file = mmap(NULL, *len, PROT_READ, MAP_PRIVATE, fd, 0);
	}
	if (*file == MAP_FAILED)
		snprintf(message, NN_MESSAGE_LEN, "the file cannot be read: %s", strerror(errno));
	if (fd >= 0)
		close(fd);
	return *file == MAP_FAILED ? BM_EIO : 0;
}

static int network_open_nn(struct network *network, const struct network_how *how,
			   char message[NN_MESSAGE_LEN])
{
	const struct pack_model *model = network->model;
	const struct nn_options options = {
		.room = how->room,
		.precision = how->precision,
		.width = model->width,
		.height = model->height,
		.max_work = NN_MAX_WORK,
		.inner = model->inner,
		.early = model->early,
		.share = how->share,
	};
	void *file;
	size_t len = 0;
	int error = network_map(model->file, &file, &len, message);

	if (error)
		return error;
	error = nn_open(file, len, &options, &network->nn, message);
	munmap(file, len);
	if (!error && nn_channels(network->nn) != (model->colour == PACK_GREY ? 1 : 3)) {
		strcpy(message, "its input has other channels than the manifest says");
		nn_close(network->nn);
		network->nn = NULL;
		error = BM_EPACK;
	}
	return error;
}

int network_open(const struct pack_model *model, const struct network_how *how,
		 struct network **out)
{
	struct network *network = calloc(1, sizeof(*network));
	char message[NN_MESSAGE_LEN] = "";
	int error = 0;

	if (!network)
		return BM_ENOMEM;
	network->model = model;
	if (how->engine != NETWORK_OPENCV)
		error = network_open_nn(network, how, message);
	if (error && how->engine == NETWORK_AUTO)
		log_notice("model_runs_in_opencv", "file=%s reason=%s", model->file, message);
	if (how->engine == NETWORK_OPENCV || (error && how->engine == NETWORK_AUTO))
		error = opencv_open ? opencv_open(model, &network->opencv) : BM_EUNIMPL;
	if (error) {
		network_close(network);
		return error;
	}
	*out = network;
	return 0;
}

void network_close(struct network *network)
{
	if (!network)
		return;
	nn_close(network->nn);
	if (network->opencv)
		opencv_close(network->opencv);
	free(network);
}

const struct pack_model *network_model(const struct network *network)
{
	return network->model;
}

int network_run(struct network *network, const uint8_t *samples, size_t pitch,
		const char *const *names, size_t n, struct network_output *out)
{
	const struct nn_picture picture = {
		.samples = samples,
		.pitch = pitch,
		.mean = network->model->mean,
		.scale = network->model->scale,
	};

	if (network->opencv)
		return opencv_run(network->opencv, samples, pitch, names, n, out);
	nn_run(network->nn, &picture);
	for (size_t i = 0; i < n; i++) {
		const char *name = names ? names[i] : NULL;

		out[i].data = nn_output(network->nn, name, &out[i].len, &out[i].channels);
		out[i].is_nhwc = nn_output_is_nhwc(network->nn, name);
		if (!out[i].data) {
			log_error("model_run_failed", "reason=the model has no output %s",
				  name ? name : "");
			return BM_EPACK;
		}
	}
	return 0;
}
