/* What the files of the roll share. */
#ifndef SERVICE_ROLL_ROLL_STATE_H
#define SERVICE_ROLL_ROLL_STATE_H

#include "service/core/call.h"
#include "sightings.h"

struct roll {
	struct sightings *sightings;
	pthread_mutex_t reading; /* held while the CA's record is read; guards the stamp */
	uint64_t stamp;          /* of the record that was read last */
	struct roll_peer *peer;  /* the other daemon of a pair, or NULL */
};

/* issued.c: reads the record of `biomatch cert` if it has changed, and logs a failure. */
void issued_refresh(struct service *service);

/* roll_ends.c */
void roll_list_ends(struct service *service, struct ends *list);

/* exchange.c: the daemons of a pair or a cluster tell each other what they know. */
extern const struct rpc exchange_as_node_rpc, exchange_as_standby_rpc;
int exchange_start(struct service *service) BM_MUST_CHECK;
/* Ends the threads and frees the peer, also after a start that has failed. */
void exchange_stop(struct service *service);
bool exchange_is_partial(struct service *service);

#endif
