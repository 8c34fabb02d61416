/*
 * The memory of a network's packed weights, read-only once it is filled. Large weights are stored
 * in a memory file that several processes map: the first one fills and seals it, the others wait
 * for that. After the seal, no process can change it.
 */
#ifndef FACE_NN_WEIGHTS_H
#define FACE_NN_WEIGHTS_H

#include "face/nn/nn.h"
#include "face/nn/space.h"

struct weights_source {
	size_t len;
	uint64_t layout; /* a checksum of all that decides the content, beside the network's file */
	int (*fill)(const struct nn *net, char *to);
	const struct nn *net;
	struct nn_space *space; /* gets small weights; the caller seals it */
};

/*
 * The weights begin at out->start. The caller closes out, also after an error. The weights are
 * private if share is NULL. They are also private if its file cannot be used, which is logged.
 */
int weights_open(const struct weights_source *source, const struct nn_share *share,
		 struct nn_space *out) BM_MUST_CHECK;

#endif
