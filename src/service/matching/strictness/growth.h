/* How close galleries are to the sizes at which their purposes can no longer search them. */
#ifndef SERVICE_STRICTNESS_GROWTH_H
#define SERVICE_STRICTNESS_GROWTH_H

#include "measurement.h"

/*
 * Returns the next purpose that searches a gallery by its measurement, or NULL. `after` is NULL for
 * the first one. If gallery is NULL, every purpose that goes by measurements counts.
 */
const struct policy_purpose *growth_next_user(const struct policy *policy, const char *gallery,
					      const struct policy_purpose *after);
/* Returns how many frames and galleries may share the rate of one search. "*" counts as one. */
unsigned growth_shares(const struct policy_purpose *purpose);

struct growth_plan {
	uint64_t references; /* beyond these, a search that the measurement supports is refused */
	uint32_t probes;     /* that the next one needs, to hold until the gallery doubles */
};
struct growth_plan growth_plan(const struct policy *policy,
			       const Biomatch__Node__V1__Measurement *measurement);

/* Whether a second model could take over the searches of a gallery. */
struct growth_handover {
	bool is_measured;
	bool searches; /* for at least one purpose, or no purpose searches the gallery */
	const struct policy_purpose *unsupported; /* only the first model serves it; or NULL */
};
/* The daemon must have the pack of the staged set. */
int growth_find_handover(const struct service_call *call, struct gallery_snapshot *snapshot,
			 const struct gallery_info *gallery, const struct gallery_info *staged,
			 struct growth_handover *out) BM_MUST_CHECK;

/* growth_metrics.c: how far the galleries have used up their sizes and their calibrations. */
void growth_write_metrics(struct service *service, struct scrape *out);

#endif
