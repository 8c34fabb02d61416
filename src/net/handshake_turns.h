/*
 * The order in which the lobby works on handshakes. Each takes a millisecond or more, and the
 * client is not known yet.
 *
 * 1. An address from which they come too often lets all others go first.
 * 2. Handshakes that were answered go before new ones, so that their work is not lost.
 * 3. The newest goes first. When more arrive than can be done before their clients give up, the
 *    oldest is always about to leave: served in the order of arrival, none would ever end.
 *
 * Thread: one user at a time.
 */
#ifndef NET_HANDSHAKE_TURNS_H
#define NET_HANDSHAKE_TURNS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>
#include <sys/socket.h>

#include "base/clock.h"

/* At once, and one more each time that this has passed. */
#define TURNS_BURST    16
#define TURNS_EVERY_NS (CLOCK_NS_PER_SEC / 4)
#define TURNS_SLOTS    1024
#define TURNS_RANKS    4

/* Part of a handshake. */
struct net_turn {
	LIST_ENTRY(net_turn) link;
	bool is_behind; /* its address has had more than its turns */
	bool is_queued;
};

/* Empty when zeroed. */
struct net_turns {
	/* When each address will have made up for its handshakes; addresses may share a slot. */
	int64_t even_ns[TURNS_SLOTS];
	LIST_HEAD(net_turn_list, net_turn) queues[TURNS_RANKS];
};

/* Notes a handshake; false where the address has had more than its turns. */
bool net_turns_take(struct net_turns *turns, uint64_t address, int64_t now_ns);
/* A number for the peer's address; of IPv6, for its network of 64 bits. */
uint64_t net_turns_address(const struct sockaddr_storage *at);

/* Queues a handshake whose socket is ready. */
void net_turns_add(struct net_turns *turns, struct net_turn *turn, bool is_answered);
/* Does nothing for one that is not queued. */
void net_turns_remove(struct net_turn *turn);
/* Removes and returns the one to work on; NULL for none. */
struct net_turn *net_turns_next(struct net_turns *turns);

#endif
