/*
 * A call in JSON is translated at its two ends. All stages between them see protobuf, so a write
 * that is repeated in the other form is recognised.
 */
#ifndef SERVICE_CORE_TRANSLATION_H
#define SERVICE_CORE_TRANSLATION_H

#include "call.h"

/* Makes the request's message from a body in JSON. */
int translation_read_request(struct service_call *call) BM_MUST_CHECK;
/* Replaces the packed reply if the client uses JSON. */
int translation_write_reply(struct service_call *call) BM_MUST_CHECK;
/* Returns true if translating the reply would delay the other calls of the writer. */
bool translation_is_slow(const struct service_call *call);

#endif
