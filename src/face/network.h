/*
 * One network of a pack: run by nn, or by OpenCV where the file needs what nn has not. The log
 * then says which and why. Throws nothing.
 */
#ifndef FACE_NETWORK_H
#define FACE_NETWORK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "face/nn/nn.h"
#include "face/pack/pack.h"

#ifdef __cplusplus
extern "C" {
#endif

struct network;

enum network_engine { NETWORK_AUTO, NETWORK_NN, NETWORK_OPENCV };

struct network_how {
	enum network_engine engine;
	enum nn_precision precision;  /* where nn runs it */
	struct nn_room *room;         /* must outlive the network, as the model must */
	const struct nn_share *share; /* NULL for weights of its own */
};

struct network_output {
	const float *data; /* until the next run in the same room */
	size_t len, channels;
	bool is_nhwc; /* only an inner node's map can be */
};

/*
 * BM_EPACK where the file cannot be run, with the reason in the log; BM_EUNIMPL where it needs
 * OpenCV and this program is without it.
 */
int network_open(const struct pack_model *model, const struct network_how *how,
		 struct network **out) BM_MUST_CHECK;
void network_close(struct network *network);
const struct pack_model *network_model(const struct network *network);

/*
 * Runs on a picture of the model's size, its channels in the model's order, pitch bytes from one
 * row to the next. Fills out for n named outputs, or the only one for NULL. A NULL
 * among names is the network's first output; the model's inner node has its own name.
 */
int network_run(struct network *network, const uint8_t *samples, size_t pitch,
		const char *const *names, size_t n, struct network_output *out) BM_MUST_CHECK;

#ifdef __cplusplus
}
#endif

#endif
