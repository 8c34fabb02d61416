/*
 * When a gallery is measured again, and when a person has to do that. Both follow from the store,
 * the policy and the time, so all daemons agree, also after a restart.
 */
#ifndef SERVICE_STRICTNESS_SCHEDULE_H
#define SERVICE_STRICTNESS_SCHEDULE_H

#include "measurement.h"

/* Returns whether any purpose goes by measurements. */
bool schedule_is_needed(struct service *service);
/* Reads a gallery's measurement if the job has to repeat it now. Otherwise *out is NULL. */
int schedule_read_due(const struct service *service, const struct policy *policy,
		      const struct gallery_info *gallery, struct arena *arena,
		      Biomatch__Node__V1__Measurement **out) BM_MUST_CHECK;
/* Returns how many galleries are due. */
uint64_t schedule_count_due(struct service *service);
/* Adds the measurements that a purpose uses. */
void schedule_list_ends(struct service *service, struct ends *list);

#endif
