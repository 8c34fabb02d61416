/* Gives a write a request id, so that its repeats cannot write twice. */
#ifndef NET_CLIENT_REQUEST_ID_H
#define NET_CLIENT_REQUEST_ID_H

#include "biomatch/client.h"

/*
 * If *request needs an id, points it to a shallow copy in the arena that has a random UUID.
 * Errors: BM_ENOMEM, BM_EINTERNAL.
 */
int request_id_add(struct arena *arena, const ProtobufCMessage **request) BM_MUST_CHECK;

#endif
