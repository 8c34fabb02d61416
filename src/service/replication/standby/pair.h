/*
 * A daemon and its peer: the source of all events that change the role (store/writer/role.c).
 *
 * If the configuration names a peer, a thread calls it, and first compares their logs. Then a
 * standby follows it, and a leader yields or shows its claim to the lead (rank.h). A daemon without
 * a configured peer learns the same from the calls that it gets.
 *
 * Thread: any, unless a function says otherwise.
 */
#ifndef SERVICE_STANDBY_PAIR_H
#define SERVICE_STANDBY_PAIR_H

#include "follow.h"

int pair_open(struct service *service, struct pair **out) BM_MUST_CHECK;
void pair_close(struct pair *pair);
/* The peer can reach this daemon from now on. Returns once the role is settled. */
void pair_listening(struct pair *pair);
/* The daemon stops, and shows its claim no more. The standby would take that for its return. */
void pair_drain(struct pair *pair);
/* Gives up a wait for the peer that has taken too long. */
void pair_tick(struct pair *pair);
struct follow_state pair_look(struct pair *pair);
/* Returns a closed link to the peer, for another thread. */
struct link pair_link(const struct service *service);
/* Since when this daemon claims the lead; 0 if it does not. */
int64_t pair_leads_since_ms(struct pair *pair);

/*
 * The peer has called. Returns BM_ESUPERSEDED or BM_EWENTBACK if it outranks this daemon; the
 * transaction has to be committed all the same. The writer's thread.
 */
int pair_hear(struct service_call *call, struct db_txn *txn, struct rank *rank) BM_MUST_CHECK;
/* Distinguishes this daemon from its peer, also if one has a copy of the other's store. */
uint64_t pair_identity(const struct pair *pair);
/* A promotion at this time is on disk. */
void pair_promote(struct pair *pair, int64_t at_ms);
/* Ends the call of a promotion once the role is settled. BM_EUNSETTLED if another one waits. */
int pair_await(struct service_call *call) BM_MUST_CHECK;

#endif
