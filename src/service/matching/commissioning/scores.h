/*
 * The recent liveness scores of each endpoint. They collect in memory, and a job merges them into
 * the item "liveness-scores/NETWORKS/DIGEST", a RecentScores, which all nodes share.
 *
 * A score has a ticket, so that a person who returns replaces their own score. The ticket is a
 * keyed hash with a salt that exists only in this process. So the store and its key do not reveal
 * whose a score is, and a person can count once more at another node or after a restart.
 *
 * Thread: any.  Errors: those of items.h; a damaged item counts as empty.  Owns: its memory.
 */
#ifndef SERVICE_COMMISSIONING_SCORES_H
#define SERVICE_COMMISSIONING_SCORES_H

#include "policy/cameras.h"
#include "proposal.h"
#include "service/core/state.h"

/* The prefix of the items, as a format for NETWORKS. */
#define SCORES_PREFIX   "liveness-scores/%s/"
#define SCORES_CAPTURES 64

/* Scores can be compared only if they have the same source. */
struct score_source {
	const char *networks, *endpoint;
};

/* How this node has judged an endpoint's last captures. Unused places have the threshold 0. */
struct recent_captures {
	float thresholds[SCORES_CAPTURES];
	bool is_below[SCORES_CAPTURES];
};

extern const struct job scores_job;

int scores_open(struct service *service) BM_MUST_CHECK;
/* Stores all scores that wait, while a standby can still receive them. */
void scores_drain(struct service *service);
void scores_close(struct service *service);

/* Adds the score of a person who has matched, or whom an officer has cleared. */
int scores_add(struct service *service, struct score_source source, struct bytes person,
	       float score) BM_MUST_CHECK;
/* Counts a capture, whoever it shows. These counts are not stored. */
int scores_count(struct service *service, struct score_source source, float score,
		 float threshold) BM_MUST_CHECK;

/* Reads the stored scores and those that wait. It begins a transaction of its own. */
int scores_read(struct service *service, struct score_source source, struct score_ring *ring,
		struct recent_captures *captures) BM_MUST_CHECK;
/* Returns the endpoints that have called, by number from 0, then NULL. The names stay valid. */
const char *scores_endpoint(struct service *service, size_t at);

#endif
