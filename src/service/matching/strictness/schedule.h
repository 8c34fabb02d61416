/*
 * When a gallery is measured. That follows from the store, the policy and the time, so all daemons
 * agree, also after a restart.
 */
#ifndef SERVICE_STRICTNESS_SCHEDULE_H
#define SERVICE_STRICTNESS_SCHEDULE_H

#include "growth.h"

/* Returns whether any purpose searches a gallery. */
bool schedule_is_needed(struct service *service);
/*
 * Advances to the next set that the job looks at: each gallery, and then its staged templates once
 * they are made. *set is all zeros at first, and *n is 0 at the end.
 */
int schedule_next_set(struct service *service, struct gallery_snapshot *snapshot,
		      struct gallery_info *set, size_t *n) BM_MUST_CHECK;

struct schedule_entry {
	enum growth_need need; /* GROWTH_SOON also if time or another model makes the set due */
	struct growth growth;
	/* NULL for none. If the set has no measurement, this may be another model's. */
	Biomatch__Node__V1__Measurement *stored;
};
/* Finds whether the job has to measure a set. *out borrows the other arguments. */
int schedule_read(struct service *service, const struct policy *policy,
		  const struct gallery_info *set, struct arena *arena,
		  struct schedule_entry *out) BM_MUST_CHECK;
/* Returns how many sets are due. */
uint64_t schedule_count_due(struct service *service);
/* Returns why the job has not replaced a measurement that it should have, or NULL. */
const char *schedule_overdue(const Biomatch__Node__V1__Measurement *stored);

#endif
