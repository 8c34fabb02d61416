#include "handshake_turns.h"

#include <netinet/in.h>
#include <stddef.h>

#include "base/bytes.h"

bool net_turns_take(struct net_turns *turns, uint64_t address, int64_t now_ns)
{
	int64_t *even_ns = &turns->even_ns[address % TURNS_SLOTS];

	if (*even_ns < now_ns)
		*even_ns = now_ns;
	if (*even_ns - now_ns >= TURNS_BURST * TURNS_EVERY_NS)
		return false;
	*even_ns += TURNS_EVERY_NS;
	return true;
}

uint64_t net_turns_address(const struct sockaddr_storage *at)
{
	const struct sockaddr_in *four = (const void *)at;
	const struct sockaddr_in6 *six = (const void *)at;

	if (at->ss_family != AF_INET6)
		return bytes_checksum(&four->sin_addr, 4);
	if (IN6_IS_ADDR_V4MAPPED(&six->sin6_addr))
		return bytes_checksum(six->sin6_addr.s6_addr + 12, 4);
	return bytes_checksum(six->sin6_addr.s6_addr, 8);
}

void net_turns_add(struct net_turns *turns, struct net_turn *turn, bool is_answered)
{
	LIST_INSERT_HEAD(&turns->queues[2 * turn->is_behind + !is_answered], turn, link);
	turn->is_queued = true;
}

void net_turns_remove(struct net_turn *turn)
{
	if (turn->is_queued)
		LIST_REMOVE(turn, link);
	turn->is_queued = false;
}

struct net_turn *net_turns_next(struct net_turns *turns)
{
	for (size_t rank = 0; rank < TURNS_RANKS; rank++) {
		struct net_turn *turn = LIST_FIRST(&turns->queues[rank]);

		if (turn) {
			net_turns_remove(turn);
			return turn;
		}
	}
	return NULL;
}
