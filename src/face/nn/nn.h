/*
 * Neural networks from ONNX files, run on one core: the convolutional networks and vision
 * transformers that find, align and embed faces. What a file may hold is a small part of ONNX;
 * whatever else it holds is refused with a message that names it, and the caller runs the file
 * elsewhere.
 *
 * The file is read once. Batch normalisation, biases, activations and residual sums
 * become part of the convolution before them, dead channels are removed, memory is planned
 * for the whole network, and nn_run allocates nothing.
 *
 * Thread: a network belongs to one thread; different networks run at the same time.
 * Errors: BM_EPACK for a damaged file, BM_EINVAL for one that needs what is not built
 * in, both with a message; BM_ENOMEM.
 * Owns: the weights; the file's bytes can go once the network is open, the room cannot.
 */
#ifndef FACE_NN_NN_H
#define FACE_NN_NN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "biomatch/error.h"

#define NN_MESSAGE_LEN 256
#define NN_DIGEST_LEN  32
/* Limits: the file, its packed weights, its other constants, and its pictures while it runs. */
#define NN_MAX_BYTES   (1u << 30)
#define NN_MAX_WEIGHTS (3u << 30)
#define NN_MAX_MEMORY  (1u << 30)
#define NN_ROOM_BYTES  (64u << 20)
/* Multiplications for a picture: seconds of a core, and more than any face needs. */
#define NN_MAX_WORK UINT64_C(100000000000)

struct nn;
struct nn_kernel;
struct nn_room;

/* Where processes that run the same network keep one copy of its weights. */
struct nn_share {
	int fd; /* a memory file that allows seals, at first empty; not needed after nn_open */
	const uint8_t *digest; /* of the network's file, NN_DIGEST_LEN bytes */
};

/*
 * The precision of the factors in dense layers. If a processor lacks a precision, or is slower in
 * it, the previous one in this list is used.
 */
enum nn_precision {
	NN_F32,
	NN_INT16, /* each pixel with its own scale: errors of some 1e-4 of its length */
	NN_BF16,  /* errors of some 1e-3 */
	NN_INT8,  /* errors of some 1e-2, in pointwise layers; the others use NN_INT16 */
	NN_PRECISIONS
};

struct nn_options {
	/* The network's working memory. Networks that never run at the same time share one. */
	struct nn_room *room;
	/* The size of the pictures. It must match the file's, if the file states one. */
	unsigned width, height;
	/* The most multiplications for a picture: more are refused. */
	uint64_t max_work;
	enum nn_precision precision;
	/* NULL for the fastest that the processor has. */
	const struct nn_kernel *kernel;
	/* A node, by its name in the file, whose output is read as well as the network's; or NULL.
	 */
	const char *inner;
	/* A second such node, or NULL. */
	const char *early;
	/* NULL for weights of its own. */
	const struct nn_share *share;
};

/* A picture with the channels of the network; a sample enters as (sample - mean) / scale. */
struct nn_picture {
	const uint8_t *samples;
	size_t pitch; /* bytes from one row to the next */
	float mean, scale;
};

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Opens working memory for networks. A forked process finds it empty, so it neither pays for a copy
 * nor sees earlier pictures.
 */
int nn_room_open(struct nn_room **out) BM_MUST_CHECK;
void nn_room_close(struct nn_room *room);

int nn_open(const uint8_t *file, size_t len, const struct nn_options *options, struct nn **out,
	    char message[NN_MESSAGE_LEN]) BM_MUST_CHECK;
void nn_close(struct nn *net);

void nn_run(struct nn *net, const struct nn_picture *picture);
/*
 * Returns the named output of the last run, or the first output for NULL. It is in ONNX's order,
 * and valid until the next run in the same room. An inner node's output has the node's name.
 * Returns NULL for an unknown name. channels is the output's second dimension.
 */
const float *nn_output(const struct nn *net, const char *name, size_t *len, size_t *channels);
/* Returns whether an output is NHWC instead. Only an inner node's can be, which saves a copy. */
bool nn_output_is_nhwc(const struct nn *net, const char *name);

/* The channels of the network's input. */
unsigned nn_channels(const struct nn *net);
/* Multiplications for a picture. */
uint64_t nn_work(const struct nn *net);
/*
 * Returns the kernel's name: "avx512", "avx2", "neon" or "portable", and a precision, as "+int8".
 */
const char *nn_kernel_name(const struct nn *net);
/* Returns the name of a precision in manifests, such as "f32". */
const char *nn_precision_name(enum nn_precision precision);
/* Returns the precision that this processor uses if a network is opened with the given one. */
enum nn_precision nn_precision_here(enum nn_precision precision);
/* Every kernel built in that runs here, fastest first; NULL after the last. */
const struct nn_kernel *nn_kernel_at(size_t index);

#ifdef __cplusplus
}
#endif

#endif
