/*
 * The thread that posts this node's notices and reads those of the others. Without a shared log,
 * service->notices is NULL, and other features may call only notices_pool.
 */
#ifndef SERVICE_NOTICES_NOTICES_H
#define SERVICE_NOTICES_NOTICES_H

#include "roster.h"

int notices_open(struct service *service) BM_MUST_CHECK;
void notices_start(struct service *service);
/* Ends the thread when the service drains, before anything that it uses is closed. */
void notices_stop(struct service *service);
void notices_close(struct service *service);

/* What a feature contributes. Its functions run on that thread. */
struct notices_topic {
	const char *name;
	int (*make)(struct service *service, struct arena *arena, struct bytes *out);
	/* May be NULL. It gets each other node that is fresh, in every turn. */
	int (*take)(struct service *service, const struct roster_node *node);
	bool outlasts_node; /* take gets silent nodes, too */
};
extern const struct notices_topic figures_topic;

/*
 * Posts the monthly counts. `own` is this node as PostgreSQL has it. With has_lost, PostgreSQL has
 * lost earlier posts. Returns BM_EBUSY if there is more to do.
 */
typedef int notices_counter(struct service *service, const struct roster_node *own, bool has_lost);

/* A feature calls these when it opens. */
void notices_add_topic(struct service *service, enum roster_topic id,
		       const struct notices_topic *topic);
void notices_add_counter(struct service *service, notices_counter *counter);
/* After notices_stop: posts the last counts, and that this node has stopped in order. */
void notices_leave(struct service *service);

/* For the counter: the deadline of its next query. */
int64_t notices_deadline(const struct service *service);
/* For the counter: rests for a moment. Returns false, at once, if the daemon stops. */
bool notices_rest(struct service *service);

/* Returns the roster of the last turn, without the nodes that had retired before this one began. */
const struct roster *notices_lock(struct service *service);
void notices_unlock(struct service *service);
/* Returns whether another node may serve without reporting. */
bool notices_are_partial(struct service *service);

/* The read_pool of calls that wait for the roster, so that no decision waits behind them. */
struct batch_pool *notices_pool(const struct service *service);

#endif
