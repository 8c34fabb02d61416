/*
 * Handshakes take the lobby's time, half a millisecond each, and the client is not known
 * yet. An address from which they come more often than these lets others go first.
 *
 * Thread: one user at a time.
 */
#ifndef NET_HANDSHAKE_TURNS_H
#define NET_HANDSHAKE_TURNS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"

/* At once, and one more each time that this has passed. */
#define TURNS_BURST    16
#define TURNS_EVERY_NS (CLOCK_NS_PER_SEC / 4)
#define TURNS_SLOTS    1024

/* When each address will have made up for its handshakes; addresses may share a slot. */
struct net_turns {
	int64_t even_ns[TURNS_SLOTS];
};

/* Notes a handshake; false where the address has had more than its turns. */
bool net_turns_take(struct net_turns *turns, uint64_t address, int64_t now_ns);
/* A number for the peer's address; of IPv6, for its network of 64 bits. */
uint64_t net_turns_address(int fd);

#endif
