/*
 * What operators have to know about the other daemon of a pair (docs/machines.md).
 *
 * Thread: any.
 * Errors: none.
 * Owns: nothing; the state is a copy.
 */
#ifndef SERVICE_PEER_STATE_H
#define SERVICE_PEER_STATE_H

#include <stdbool.h>
#include <stdint.h>

#define PEER_HISTORY_LEN 224

struct service;

struct peer_state {
	/*
	 * Says which store has more, or that the peer is too old. It is empty while all is well.
	 * JSON needs no escape for it.
	 */
	char history[PEER_HISTORY_LEN];
	bool is_leaderless; /* this standby follows a daemon that does not lead */
};

struct peer_state service_peer_state(struct service *service);
/*
 * After service_drain, and while the transport still listens: a leader waits until its standby has
 * shown that it has the last change, and logs an error otherwise. Returns false if `hurry` has
 * ended the wait. The thread that stops the daemon.
 */
bool service_hand_over(struct service *service, uint32_t wait_ms, bool (*hurry)(void *ctx),
		       void *ctx);

#endif
