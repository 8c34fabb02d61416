/*
 * Listening sockets for "host:port": one for each address that the host has, since "localhost" is
 * 127.0.0.1 for some clients and ::1 for others.
 *
 * Thread: any.
 * Errors: BM_ENET with the address and the reason in the message.
 */
#ifndef BASE_LISTEN_H
#define BASE_LISTEN_H

#include <stdbool.h>
#include <stdint.h>

#include "biomatch/error.h"

#define LISTEN_MAX 8

struct listening {
	int fds[LISTEN_MAX]; /* they do not block, and close on exec */
	unsigned n;
	uint16_t port; /* of all of them, also where any was asked for */
};

/*
 * At an address that this machine does not have yet, the socket listens once the machine has it;
 * the log says so (address_missing). An address of a family that the kernel lacks is left out where
 * there is another.
 */
int listen_open(const char *address, struct listening *out, char message[256]) BM_MUST_CHECK;
void listen_close(struct listening *listening);

#endif
