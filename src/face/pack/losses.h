/*
 * The protections that one pack has and another lacks. Every step of a move to another pack reports
 * them from here, in the same words.
 *
 * Thread: any.  Errors: none.
 */
#ifndef FACE_PACK_LOSSES_H
#define FACE_PACK_LOSSES_H

#include "pack.h"

#define PACK_MAX_LOSSES 10
#define PACK_LOSS_LEN   256

struct pack_losses {
	/* Each has the form "NAME: the danger. The remedy", without a last full stop. */
	char texts[PACK_MAX_LOSSES][PACK_LOSS_LEN];
	size_t n;
};

/* Lists the protections that end if `next` replaces `in_use`. */
void pack_find_losses(const struct pack *in_use, const struct pack *next, struct pack_losses *out);
/* Lists the protections that neither pack has. */
void pack_find_common_gaps(const struct pack *a, const struct pack *b, struct pack_losses *out);

#endif
