/*
 * Calls of the service for an OSIA request.
 *
 * Thread: that of the request.
 * Errors: an HTTP status, as in ask.h. 404 where a gallery does not have the subject or encounter.
 */
#ifndef GATEWAY_OSIA_RPC_H
#define GATEWAY_OSIA_RPC_H

#include <protobuf-c/protobuf-c.h>

#include "ask.h"
#include "gateway/endpoint.h"

/*
 * Sends the request and sets *reply. Before, it fills in the purpose, and what the OSIA request
 * names, where the message has such a field: gallery, subject, encounter, target and request_id.
 * The request_id is derived from the transaction, the operation and the gallery, so that a
 * repetition continues what was interrupted.
 */
int rpc_ask(struct ask *ask, const struct endpoint_method *method, const char *gallery,
	    ProtobufCMessage *request, void *reply);
/* The same for a write of a face. If it stores nothing, the request is refused with its case. */
int rpc_write(struct ask *ask, const struct endpoint_method *method, const char *gallery,
	      ProtobufCMessage *request, void *reply);
/* The same for a message that has no other fields. */
int rpc_ask_plain(struct ask *ask, const struct endpoint_method *method, const char *gallery);

/* Does it in every gallery that has the subject or encounter. 404 where none has. The galleries
 * whose bits are in first come before the others. */
int rpc_each(struct ask *ask, const struct endpoint_method *method, unsigned first);

/* An id of the transaction's own, the same each time: 64 hexadecimal digits. */
void rpc_derive_id(const struct ask *ask, const char *what, const char *gallery, char out[65]);

#endif
