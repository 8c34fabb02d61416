/*
 * The answer that a caller asks for in a rehearsal, as each RPC would give it.
 */
#ifndef SERVICE_REHEARSAL_SCRIPT_H
#define SERVICE_REHEARSAL_SCRIPT_H

#include "biomatch/v1/common.pb-c.h"
#include "service/core/call.h"

/* A rehearsed answer has this text in place of any id. */
#define SCRIPT_NAME ((char *)(uintptr_t) "rehearsal")

/* Makes the response; or sets *fault to the error that the call is to fail with. */
int script_play(struct service_call *call, const Biomatch__V1__Rehearsal *script,
		ProtobufCMessage **response, int *fault) BM_MUST_CHECK;

#endif
