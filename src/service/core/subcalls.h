/*
 * A stream whose requests are served by calls of their own, side by side. The stream lasts as long
 * as it is held: by each such call, and by whoever works on it. It ends once it was stopped and
 * nobody holds it any more.
 */
#ifndef SERVICE_CORE_SUBCALLS_H
#define SERVICE_CORE_SUBCALLS_H

#include "call.h"

/* False once the stream was stopped. */
bool subcalls_hold(struct service_call *stream) BM_MUST_CHECK;
/* For a caller that holds it. */
void subcalls_hold_again(struct service_call *stream);
/* For a caller that holds it: no more requests are taken. The first error is what it ends with. */
void subcalls_stop(struct service_call *stream, int error);
bool subcalls_are_stopped(struct service_call *stream);
/* The stream may be gone afterwards. */
void subcalls_release(struct service_call *stream);

/* Opens a call for the stream's caller; its answer goes to the sink. */
int subcalls_open(struct service_call *stream, const struct rpc *rpc,
		  const struct service_sink *sink, struct service_call **out) BM_MUST_CHECK;
/* Gives it its request, which is malloc'ed. The sink may be finished before this returns. */
void subcalls_start(struct service_call *call, uint8_t *data, size_t len);
/* For call_end: one of the stream's calls has failed. */
void subcalls_note_failure(struct service_call *stream, int error);

#endif
