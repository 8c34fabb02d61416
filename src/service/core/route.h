/*
 * The route of every call: its stages in the order of struct rpc, each on the thread that the
 * stage needs. These are what the pools do with the calls in their queues.
 */
#ifndef SERVICE_CORE_ROUTE_H
#define SERVICE_CORE_ROUTE_H

#include "call.h"

void route_prepare(void *service, void *state, struct batch_item *item);
void route_read(void *service, void *state, struct batch_item *item);
void route_face(void *service, void *worker, struct batch_item *item);
/* Takes along every call that waits for the same galleries: they share the search. */
void route_scan(void *service, void *state, struct batch_item *item);
/* A search for another node. */
void route_share(void *service, void *state, struct batch_item *item);

/* A call that its pool did not run. */
void route_drop(void *service, struct batch_item *item, int error);
bool route_cancelled(void *service, const struct batch_item *item);

/* Ends a stream that takes messages, with 0 once all that came is answered. Harmless where it has
 * ended. */
void route_end_stream(struct service_call *call, int error);

#endif
