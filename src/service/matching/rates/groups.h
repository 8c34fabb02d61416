/*
 * Error rates of groups of people, by age, sex and issuing state (docs/accuracy.md#monthly-report).
 * Callers state the groups; they are counted only where the purpose says so. Nothing of it is
 * stored with a person.
 *
 * People of one group look more alike than any two. So a probe is also compared with references of
 * people of the same group: those who were matched lately. Which rows these are is kept in memory
 * alone.
 */
#ifndef SERVICE_RATES_GROUPS_H
#define SERVICE_RATES_GROUPS_H

#include "biomatch/v1/matching_service.pb-c.h"
#include "rate_sample.h"

int groups_open(struct groups **out) BM_MUST_CHECK;
void groups_close(struct groups *groups);

/*
 * Makes call->sample for a verification. Checks the groups that the caller states, and notes them
 * if the purpose counts them. from may be NULL.
 */
int groups_begin_sample(struct service_call *call,
			const Biomatch__V1__PersonGroups *from) BM_MUST_CHECK;
/* Compares the probe with people of the same groups. What fails is not counted. */
void groups_compare(struct service_call *call, struct gallery_snapshot *snapshot,
		    const struct claim *claim, struct rate_sample *trial);
/* Whoever was matched is compared with later ones. */
void groups_note(struct service_call *call, const struct rate_sample *trial);

#endif
