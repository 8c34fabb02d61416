/*
 * The addresses of a service, and the choice among them by health.
 *
 * Thread: one at a time.
 */
#ifndef NET_CLIENT_ADDRESSES_H
#define NET_CLIENT_ADDRESSES_H

#include "biomatch/client.h"

/* More than the protocol has gRPC services. */
#define ADDRESSES_CHOICES 16

/* The address that the calls of one gRPC service go to. */
struct address_choice {
	char service[128];
	struct biomatch_client *client;
	int64_t until_ns; /* set it to 0 to end the choice */
};

struct addresses {
	struct biomatch_client *clients[BIOMATCH_ADDRESSES_MAX];
	size_t n;
	uint32_t return_after_ms;
	struct address_choice choices[ADDRESSES_CHOICES];
};

/* Fails as biomatch_client_open. The caller calls addresses_deinit after a failure, too. */
int addresses_init(struct addresses *a, const struct biomatch_options *options,
		   uint32_t return_after_ms, char message[BIOMATCH_MESSAGE_MAX]) BM_MUST_CHECK;
void addresses_deinit(struct addresses *a);
/* Returns the choice for a method. If no address serves, it is the first: its error says why. */
struct address_choice *addresses_choose(struct addresses *a, const char *path, int64_t deadline_ns);

#endif
