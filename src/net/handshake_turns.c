#include "handshake_turns.h"

#include <netinet/in.h>
#include <sys/socket.h>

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

uint64_t net_turns_address(int fd)
{
	struct sockaddr_storage at = {0};
	const struct sockaddr_in6 *six = (void *)&at;
	socklen_t len = sizeof(at);

	if (getpeername(fd, (struct sockaddr *)&at, &len))
		return 0;
	if (at.ss_family != AF_INET6)
		return bytes_checksum(&((struct sockaddr_in *)(void *)&at)->sin_addr, 4);
	if (IN6_IS_ADDR_V4MAPPED(&six->sin6_addr))
		return bytes_checksum(six->sin6_addr.s6_addr + 12, 4);
	return bytes_checksum(six->sin6_addr.s6_addr, 8);
}
