/*
 * The only rule for whether the endpoints of a site and class stop most travellers
 * (docs/decisions.md#when-gates-count-as-stopped). It knows no calls, no clock and no lock.
 *
 * The rule counts travellers, not minutes. So a busy hour before a stoppage does not hide it, and
 * a quiet site is judged as soon as enough people have tried.
 *
 * Thread: any.
 */
#ifndef SERVICE_TRAVELLERS_STOPPAGE_H
#define SERVICE_TRAVELLERS_STOPPAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A stoppage begins when the stopped travellers outnumber the others by so many. */
#define STOPPAGE_LEAD 10
/* From so many endpoints on, no single one makes a stoppage. */
#define STOPPAGE_SEVERAL 4
/* So many referrals in a row are ordinary. An endpoint that has stopped so many may be failing. */
#define STOPPAGE_BEFORE 2
/* A list need not have more visits of one endpoint. */
#define STOPPAGE_OF_ENDPOINT 24

/* One traveller's latest result. Endpoints and people are known by checksums. */
struct visit {
	int64_t at_ms;
	uint32_t endpoint, person; /* the person is 0 if unknown */
	const char *reason;        /* NULL after a pass */
	bool is_refused;           /* the call failed, and the person is not the cause */
	bool is_passer_by;         /* it has a reason, but the person may not have wanted to pass */
};

struct stoppage {
	size_t first;       /* the visit with which it began */
	const char *reason; /* the commonest one; it belongs to a visit */
	int lead;           /* of the stopped travellers over the others */
};

static inline bool visit_is_stop(const struct visit *visit)
{
	return visit->reason && !visit->is_passer_by;
}

/* Returns whether a later visit is the same person's next try, at whichever endpoint. */
bool visit_replaces(const struct visit *later, const struct visit *earlier);
/*
 * Returns whether the visits end in a stoppage. They are in the order of time, and none replaces
 * another. A stoppage that has begun needs only half of the lead, so that it does not flap.
 */
bool stoppage_find(const struct visit *visits, size_t n, uint32_t endpoints, bool has_begun,
		   struct stoppage *out);
/* The same without exemptions, and for any lead. It only dates what the counts have shown. */
bool stoppage_find_any(const struct visit *visits, size_t n, struct stoppage *out);

#endif
