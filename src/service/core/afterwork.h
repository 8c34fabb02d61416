/*
 * Work on a call that its caller need not wait for: call->afterwork, on a thread of its own, once
 * the answer has left.
 *
 * Thread: any.
 */
#ifndef SERVICE_CORE_AFTERWORK_H
#define SERVICE_CORE_AFTERWORK_H

#include "call.h"

/* afterwork_close also follows a failure. */
int afterwork_open(void (*release)(struct service_call *call),
		   struct afterwork **out) BM_MUST_CHECK;
/* No call may be left. NULL for none. */
void afterwork_close(struct afterwork *afterwork);

/* Before the answer leaves: service_await_afterwork waits for this call from here on. */
void afterwork_announce(struct service_call *call);
/* After it: has the work done, and then releases the call. */
void afterwork_submit(struct service_call *call);

#endif
