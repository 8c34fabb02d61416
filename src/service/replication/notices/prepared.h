/*
 * Refuses a change that another node could not follow. A node counts by what it has last posted,
 * also if it is silent. One that has stopped in order serves nobody, and reads its files at its
 * start.
 */
#ifndef SERVICE_NOTICES_PREPARED_H
#define SERVICE_NOTICES_PREPARED_H

#include "notices.h"

/* Zeroed, it refuses nothing. */
struct prepared {
	const uint8_t *model; /* the digest of the pack that all need; NULL for this node's keys */
	struct roster_state own;
	struct roster roster;
	int error;
};

/* The read stage, in notices_pool: finds what the other nodes have. */
void prepared_ask(struct service_call *call, const uint8_t *model, struct prepared *out);
/* The apply stage, which a repeated request does not reach: BM_EUNPREPARED, BM_ELOG. */
int prepared_check(struct service_call *call, struct prepared *prepared) BM_MUST_CHECK;

#endif
