/*
 * Memory straight from the system, in pieces as large as the processor maps: a network's weights
 * are read all over, its pictures are written all over, and a fault for each 4 KB would cost more
 * than the network.
 */
#ifndef FACE_NN_SPACE_H
#define FACE_NN_SPACE_H

#include <stddef.h>

#include "biomatch/error.h"

struct nn_space {
	void *mapped;
	size_t mapped_len;
	char *start; /* where the first piece begins */
	size_t len, used;
};

/* Addresses for len bytes; memory comes as it is used. */
int nn_space_open(struct nn_space *space, size_t len) BM_MUST_CHECK;
/* size bytes, zeroed, aligned to 64; NULL when the space is full. */
void *nn_alloc(struct nn_space *space, size_t size);
/* Unmaps the unused part, and makes the rest read-only. */
int nn_space_seal(struct nn_space *space) BM_MUST_CHECK;
void nn_space_close(struct nn_space *space);

#endif
