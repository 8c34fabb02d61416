/* Whose try a call is, for the count of retakes. */
#ifndef SERVICE_NEXT_WHO_H
#define SERVICE_NEXT_WHO_H

#include "retakes.h"
#include "service/core/call.h"

/*
 * A traveller is known by endpoint, purpose and method, and by the passage, subject or document if
 * the call has one. `any` is the same without the document. It counts the requests for another
 * document, each of which would otherwise begin a new count.
 */
int who_tries(const struct service_call *call, struct retake *own,
	      struct retake *any) BM_MUST_CHECK;

/* Returns NULL unless the request has chosen its answer. */
const Biomatch__V1__Rehearsal *who_rehearses(const struct service_call *call);

#endif
