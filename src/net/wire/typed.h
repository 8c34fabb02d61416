/*
 * Paths, descriptors and C types, by the names of the protos. The build derives them with
 * scripts/wire-names.awk, so a name that no proto has does not compile. `make lint-c` refuses a
 * path that is written by hand, and a cast of a request or a reply.
 *
 * A message is named by its C type, without "Biomatch__V1__" if it begins so. The user of a macro
 * includes the header of that message.
 *
 * Thread: any.
 * Errors: a message of another type is a programmer's mistake, and ends the process.
 */
#ifndef NET_WIRE_TYPED_H
#define NET_WIRE_TYPED_H

#include <protobuf-c/protobuf-c.h>

#include "wire_names.h"

/* "biomatch.v1.MatchingService", "biomatch.v1.MatchingService/Verify", and that behind a slash. */
#define WIRE_SERVICE(service)        WIRE_SERVICE_##service
#define WIRE_METHOD(service, method) WIRE_METHOD_##service##_##method
#define WIRE_PATH(service, method)   "/" WIRE_METHOD(service, method)

/* The descriptors of a method's messages. */
#define WIRE_REQUEST(method)  (&WIRE_JOIN(WIRE_DESCRIPTOR_, WIRE_REQUEST_##method))
#define WIRE_RESPONSE(method) (&WIRE_JOIN(WIRE_DESCRIPTOR_, WIRE_RESPONSE_##method))

/* Begins the initialiser of a struct that describes an RPC to its callers. */
#define WIRE_RPC(service, method)                                                                  \
	.path = WIRE_PATH(service, method), .request = WIRE_REQUEST(method),                       \
	.reply = WIRE_RESPONSE(method)

/*
 * Three arguments of biomatch_client_call and its like: the path, the request, and the type of the
 * reply. A request of another method does not compile.
 */
#define WIRE_CALL(service, method, request)                                                        \
	WIRE_PATH(service, method),                                                                \
		(const ProtobufCMessage *)(const WIRE_REQUEST_TYPE(method) *){request},            \
		WIRE_RESPONSE(method)

/* Returns a ProtobufCMessage as the type that it has. NULL stays NULL. */
#define WIRE_AS(name, message)                                                                     \
	((const WIRE_JOIN(WIRE_TYPE_, name) *)wire_expect(message,                                 \
							  &WIRE_JOIN(WIRE_DESCRIPTOR_, name)))
#define WIRE_AS_MUTABLE(name, message)                                                             \
	((WIRE_JOIN(WIRE_TYPE_, name) *)wire_expect_mutable(message,                               \
							    &WIRE_JOIN(WIRE_DESCRIPTOR_, name)))

#define WIRE_REQUEST_TYPE(method) WIRE_JOIN(WIRE_TYPE_, WIRE_REQUEST_##method)
/* The second step lets a name that is a macro expand first. */
#define WIRE_JOIN(prefix, name)  WIRE_PASTE(prefix, name)
#define WIRE_PASTE(prefix, name) prefix##name

/*
 * Return the message, which is NULL or has that type. Unlike assert, they also check in the release
 * build: most tests run there, and a message that is read as another type yields wild pointers.
 */
const void *wire_expect(const ProtobufCMessage *message, const ProtobufCMessageDescriptor *type);
void *wire_expect_mutable(ProtobufCMessage *message, const ProtobufCMessageDescriptor *type);

#endif
