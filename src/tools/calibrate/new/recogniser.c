/* Imports a recogniser into the pack, and finds what a manifest has to say about it. */
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "new.h"

/* Room for weights that are read, dequantised and transposed. */
#define RECOGNISER_MAX_MEMORY ((size_t)4 * NN_MAX_BYTES)

struct inspection {
	const struct origin *origin;
	struct recogniser *recogniser;
	struct bytes published;
	struct nn_room *room;
	char message[NN_MESSAGE_LEN];
};

/* The result of loading a file with the built-in kernels. */
struct inspected {
	size_t dim;
	uint64_t work;
	bool has_map; /* the layer is one that the recognisability check can read */
};

/* Reads a file beside the network, on this machine or on its hub. */
static int recogniser_read_weights(void *ctx, const char *location, uint8_t **data, size_t *len)
{
	const struct origin *network = ((const struct inspection *)ctx)->origin;
	const char *from = *network->repository ? network->file : network->path;
	const int folder = (int)(strrchr(from, '/') ? strrchr(from, '/') + 1 - from : 0);
	struct origin beside = *network;
	int error = 0;

	if (*network->repository) {
		snprintf(beside.file, sizeof(beside.file), "%.*s%s", folder, from, location);
		*beside.sha256 = '\0';
		error = hub_fetch(&beside);
	} else {
		snprintf(beside.path, sizeof(beside.path), "%.*s%s", folder, from, location);
	}
	if (error)
		return error;
	error = file_read(beside.path, 2 * (size_t)NN_MAX_BYTES, data, len);
	if (error == BM_EINVAL)
		return complain(error, "%s is too large: a recogniser may have %u MiB in float32",
				beside.path, NN_MAX_BYTES >> 20);
	if (error)
		return complain(error,
				"the weights of %s are in %s, which cannot be read: %m; put that "
				"file beside it",
				network->file, beside.path);
	return 0;
}

static int recogniser_load(struct inspection *in, struct bytes file, const char *layer,
			   struct inspected *out)
{
	const unsigned side = in->recogniser->imported.side;
	const struct nn_options options = {.room = in->room,
					   .width = side,
					   .height = side,
					   .max_work = NN_MAX_WORK,
					   .inner = *layer ? layer : NULL};
	size_t len = 0, channels = 0;
	struct nn *net;
	int error = nn_open(file.data, file.len, &options, &net, in->message);

	*out = (struct inspected){0};
	if (error)
		return error;
	(void)nn_output(net, NULL, &out->dim, &channels);
	out->work = nn_work(net);
	out->has_map = *layer && nn_output(net, layer, &len, &channels) && channels > 1 &&
		       len > channels && 2 * channels <= PACK_MAX_FEATURES;
	nn_close(net);
	return 0;
}

/* Finds the last node whose output has more than one pixel. Loading the network gives the shapes.
 */
static int recogniser_find_layer(struct inspection *in, struct bytes plain)
{
	struct recogniser *r = in->recogniser;
	struct inspected found;

	for (unsigned i = 0; i < r->imported.n_layers; i++) {
		if (recogniser_load(in, plain, r->imported.layers[i], &found) == BM_ENOMEM)
			return BM_ENOMEM;
		if (!found.has_map)
			continue;
		strcpy(r->layer, r->imported.layers[i]);
		break;
	}
	return 0;
}

/* A network that needs what is not built in is left to the workers' OpenCV. */
static int recogniser_measure(struct inspection *in)
{
	struct recogniser *r = in->recogniser;
	struct inspected found;
	int error =
		recogniser_load(in, (struct bytes){r->imported.file, r->imported.len}, "", &found);

	r->dim = error ? r->imported.dim : (unsigned)found.dim;
	r->work = found.work;
	snprintf(r->not_built_in, sizeof(r->not_built_in), "%s", error ? in->message : "");
	if (error == BM_EINVAL && r->dim)
		return 0;
	if (error && error != BM_ENOMEM)
		snprintf(r->imported.message, IMPORT_MESSAGE_LEN, "%s", in->message);
	return error;
}

static bool recogniser_fits(const struct recogniser *r)
{
	return r->dim && r->dim % 16 == 0 && r->dim <= PACK_MAX_DIM;
}

/* Tries the outputs, the likeliest first, until one has the size of a template. */
static int recogniser_convert(struct inspection *in, const char *output)
{
	struct import_source source = {.file = in->published,
				       .read = recogniser_read_weights,
				       .ctx = in,
				       .max_memory = RECOGNISER_MAX_MEMORY,
				       .output = output};
	struct recogniser *r = in->recogniser;
	unsigned first = 0;

	do {
		int error;

		free(r->imported.file);
		error = import_convert(&source, &r->imported) ?: recogniser_measure(in);
		if (error || recogniser_fits(r))
			return error;
		first = first ?: r->dim;
	} while (!output && ++source.rank < r->imported.n_outputs);
	snprintf(r->imported.message, IMPORT_MESSAGE_LEN,
		 "its output has %u values%s; name a network that returns 16 to %d, a multiple of "
		 "16",
		 first, source.rank > 1 ? ", and no other output is a template" : "", PACK_MAX_DIM);
	return BM_EINVAL;
}

/* A file that workers can already run is not changed, so its SHA-256 stays the publisher's. */
static bool recogniser_is_plain(struct inspection *in)
{
	const struct recogniser *r = in->recogniser;
	struct inspected found;

	return r->work && r->imported.is_first &&
	       !recogniser_load(in, in->published, r->layer, &found) && found.dim == r->dim &&
	       found.has_map == !!*r->layer &&
	       (r->imported.n_outputs == 1 || found.work <= r->work);
}

static int recogniser_write(struct inspection *in, const char *path)
{
	struct recogniser *r = in->recogniser;
	struct bytes file = {r->imported.file, r->imported.len};
	int error = r->work ? recogniser_find_layer(in, file) : 0;

	if (error)
		return error;
	if (recogniser_is_plain(in)) {
		file = in->published;
		r->imported.changes = 0;
	}
	return digest_bytes(file.data, file.len, r->sha256)
		       ?: manifest_write(path, (const char *)file.data, file.len);
}

int recogniser_import(const struct origin *origin, const char *output, const char *path,
		      struct recogniser *out)
{
	static const char pointer[] = "version https://git-lfs";
	struct inspection in = {.origin = origin, .recogniser = out};
	uint8_t *data;
	int error = file_read(origin->path, NN_MAX_BYTES, &data, &in.published.len);

	memset(out, 0, sizeof(*out));
	if (error)
		return complain(error, "%s cannot be read: %m; a recogniser may have %u MiB",
				origin->path, NN_MAX_BYTES >> 20);
	in.published.data = data;
	error = nn_room_open(&in.room) ?: recogniser_convert(&in, output);
	if (!error)
		error = recogniser_write(&in, path);
	else if (!strncmp((char *)data, pointer, strlen(pointer)))
		complain(0, "%s is a pointer of Git LFS; run git lfs pull", origin->file);
	else if (*out->imported.message && out->imported.width != out->imported.side)
		complain(0, "%s, for %u by %u pixels, is not a usable recogniser: %s", origin->file,
			 out->imported.width, out->imported.side, out->imported.message);
	else if (*out->imported.message)
		complain(0, "%s is not a usable recogniser: %s", origin->file,
			 out->imported.message);
	free(out->imported.file);
	out->imported.file = NULL;
	nn_room_close(in.room);
	free(data);
	return error;
}
