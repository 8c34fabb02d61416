/*
 * How many references each purpose can search in a gallery: by the pack's calibration, by the
 * gallery's measurement, or once it is measured anew.
 */
#ifndef SERVICE_STRICTNESS_GROWTH_H
#define SERVICE_STRICTNESS_GROWTH_H

#include "measurement.h"

/* Returns the next purpose that searches a whole gallery, or any if that is NULL. `after` is NULL
 * for the first one. */
const struct policy_purpose *growth_next_user(const struct policy *policy, const char *gallery,
					      const struct policy_purpose *after);
/* Returns how many frames and galleries may share the rate of one search. "*" counts as one. */
unsigned growth_shares(const struct policy_purpose *purpose);

/* One model's templates in a gallery. */
struct growth {
	const struct policy *policy;
	const struct pack *pack;
	const struct gallery_info *set;
	const Biomatch__Node__V1__Measurement *measurement; /* NULL if they have none */
	bool has_other; /* they have none, but another model of the gallery has */
};
/* `stored` may be NULL, and does not count if it is of other templates. */
struct growth growth_of(const struct policy *policy, const struct pack *pack,
			const struct gallery_info *set,
			const Biomatch__Node__V1__Measurement *stored);

/* Returns whether a second model must not search yet: a purpose prefers a measurement, and only the
 * first model has one. */
bool growth_lacks_own(const struct growth *second, const struct policy_purpose *purpose);
/* Returns how many people the next measurement has to search for, to hold until the set doubles. */
uint32_t growth_probes(const struct growth *growth);
/* Returns whether a measurement now would let a purpose search more, with so many shares. */
bool growth_gains(const struct growth *growth, const struct policy_purpose *purpose,
		  unsigned shares);

enum growth_need {
	GROWTH_ENOUGH,
	GROWTH_SOON, /* a limit is near that a measurement would raise */
	GROWTH_NOW,  /* such a limit is reached */
};
enum growth_need growth_find_need(const struct growth *growth);

/*
 * In the writer's transaction: checks that one more reference would stop no search of a gate or a
 * counter. Returns BM_EMEASURING until the job has raised the limit. Returns BM_ETARGET if no
 * measurement can raise it, unless the caller lets the gallery outgrow it.
 */
int growth_check_write(struct service_call *call, struct db_txn *txn, const char *gallery,
		       bool may_outgrow) BM_MUST_CHECK;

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
