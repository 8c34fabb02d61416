#include "typed.h"

#include <stdio.h>
#include <stdlib.h>

const void *wire_expect(const ProtobufCMessage *message, const ProtobufCMessageDescriptor *type)
{
	if (message && message->descriptor != type) {
		fprintf(stderr, "internal error: a %s is read as a %s\n", message->descriptor->name,
			type->name);
		abort();
	}
	return message;
}

void *wire_expect_mutable(ProtobufCMessage *message, const ProtobufCMessageDescriptor *type)
{
	(void)wire_expect(message, type);
	return message;
}
