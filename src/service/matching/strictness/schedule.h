/*
 * When a gallery is measured again, and when a person has to do that. Both follow from the store,
 * the policy and the time, so all daemons agree, also after a restart.
 */
#ifndef SERVICE_STRICTNESS_SCHEDULE_H
#define SERVICE_STRICTNESS_SCHEDULE_H

#include "measurement.h"

/* Returns whether any purpose goes by measurements. */
bool schedule_is_needed(struct service *service);
/*
 * Advances to the next set that the job looks at: each gallery, and then its staged templates once
 * they are made. *set is all zeros at first, and *n is 0 at the end.
 */
int schedule_next_set(struct service *service, struct gallery_snapshot *snapshot,
		      struct gallery_info *set, size_t *n) BM_MUST_CHECK;
/*
 * Reads a set's measurement if the job has to repeat it now. Otherwise *out is NULL. For a staged
 * set that has none yet, it is the first model's.
 */
int schedule_read_due(const struct service *service, const struct policy *policy,
		      const struct gallery_info *gallery, struct arena *arena,
		      Biomatch__Node__V1__Measurement **out) BM_MUST_CHECK;
/* Returns how many sets are due. */
uint64_t schedule_count_due(struct service *service);

/* The end of a calibration that the daemon renews. */
struct schedule_end {
	int64_t ms;       /* 0 if the gallery has no calibration, or if no purpose uses it */
	char overdue[24]; /* why a person has to measure the gallery, or "" */
};
int schedule_find_end(struct service *service, const struct gallery_info *gallery,
		      struct schedule_end *out) BM_MUST_CHECK;
/* Adds the measurements that a purpose uses. */
void schedule_list_ends(struct service *service, struct ends *list);

#endif
