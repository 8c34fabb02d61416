/*
 * Makes the marks of the erasures that only an audit log has, because a release before 2.1.0 made
 * them. A pass reads each log from its stored position on. In a cluster, the passes continue for as
 * long as such a release runs beside this one.
 *
 * Thread: any but the writer's, without an open transaction.
 * Errors: those of the writer and of the audit log.
 */
#ifndef SERVICE_ERASURES_MARKING_H
#define SERVICE_ERASURES_MARKING_H

#include "service/core/state.h"

struct marking *marking_new(void);
void marking_free(struct marking *marking);
extern const struct job marking_job;

/* The erasures that have no marks, because their entries could not be read. */
struct marking_gaps {
	bool pruned, other_nodes, entries_lost;
};
/*
 * Works until a monotonic time at most, and returns BM_EBUSY if that was not enough. A daemon that
 * does not accept changes has nothing to do.
 */
int marking_catch_up(struct service *service, int64_t until_ns) BM_MUST_CHECK;
struct marking_gaps marking_gaps(const struct service *service, struct db_txn *txn,
				 int64_t gallery_created_ms);

#endif
