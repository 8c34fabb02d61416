/*
 * A standby's work: it applies the leader's changes, each write whole or not at all, and keeps in
 * the store how far it can be trusted.
 *
 * Thread: the pair's, unless a function says otherwise; follow_look from any.
 */
#ifndef SERVICE_STANDBY_FOLLOW_H
#define SERVICE_STANDBY_FOLLOW_H

#include "link.h"

/* The leader sends something twice a second. After so long without that, it is lost. */
#define FOLLOW_IDLE_MS 10000

struct follow;

int follow_new(struct service *service, const struct changes_standing *stored, int64_t handover_ms,
	       struct follow **out) BM_MUST_CHECK;
void follow_free(struct follow *follow);
/*
 * One stream over an open link, from where this log ends until something ends it. True if it has
 * brought anything.
 */
bool follow_once(struct follow *follow, struct link *link, const struct rank *rank);
/*
 * Learns from the end of link_compare whether the leader has handed over, or is back. The rank is
 * NULL if the peer has sent no comparison. Returns true after a handover: nothing is left to fetch.
 */
bool follow_hear_comparison(struct follow *follow, const struct link *link,
			    const struct rank *rank);
/* The leader has called, so its handover is void. The writer's thread. */
int follow_hear_claim(struct follow *follow, struct db_txn *txn) BM_MUST_CHECK;
/* Stores the role and the state of a standby, if that is due. */
void follow_save(struct follow *follow);
/* The daemon leads, so what it knew as a standby does not hold any more. */
void follow_forget(struct follow *follow);

struct follow_state {
	bool is_connected;
	bool is_leaderless; /* the daemon that it follows does not lead */
	bool knows_lag;     /* the leader was heard just now */
	uint64_t lag; /* changes that the leader had beyond those here, when it was last heard */
	int64_t in_step_ms; /* 0 for never */
	/* By clock_latest_ms: when the leader stopped, and had sent all. 0 once it is back. */
	int64_t handover_ms;
	int refusal; /* 0, BM_EPRUNED, or BM_EDIVERGED also if its items differ */
};
struct follow_state follow_look(struct follow *follow);

#endif
