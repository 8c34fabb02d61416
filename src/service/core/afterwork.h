/*
 * Work on a call that its caller need not wait for: call->afterwork, on a thread of its own, once
 * the answer has left.
 *
 * Thread: any.
 */
#ifndef SERVICE_CORE_AFTERWORK_H
#define SERVICE_CORE_AFTERWORK_H

#include "call.h"

/* Call afterwork_close after a failure, too. */
int afterwork_open(struct afterwork **out) BM_MUST_CHECK;
/* All calls must have ended. afterwork may be NULL. */
void afterwork_close(struct afterwork *afterwork);

/* Call this before the answer is sent. afterwork_await then waits for the call. */
void afterwork_announce(struct service_call *call);
/* Call this after the answer is sent. It queues the work, after which the call is released. */
void afterwork_submit(struct service_call *call);
/* Returns once the work of all answered calls is done, or after two seconds. */
void afterwork_await(struct service *service);

#endif
