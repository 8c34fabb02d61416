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
	size_t index; /* of client among the addresses */
	int64_t since_ns, until_ns;
	bool failed; /* until until_ns, the next choice asks this address last */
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
/* Returns the choice for a method. If no address fits, it is the first: its error says why. */
struct address_choice *addresses_choose(struct addresses *a, const char *path, int64_t deadline_ns);
/* Notes how a try or a stream at the chosen address has ended. */
void addresses_note_end(const struct addresses *a, struct address_choice *choice, bool failed);

#endif
