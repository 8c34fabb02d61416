#include "floors.h"

#include "guards.h"
#include "loaded.h"

#define FLOORS_LINE "`search_fmr: 0.000002`"

/*
 * A floor would hide people from a search for duplicates or of a watch list. The first belongs to a
 * purpose that enrols. The second has a priority below lane, at which it also finds the referred.
 */
static bool floors_is_admission(const struct policy_purpose *p)
{
	if (policy_has_operation(p, POLICY_WALK))
		return true;
	if (!policy_has_operation(p, POLICY_IDENTIFY))
		return false;
	return p->identify_for == POLICY_FOR_ADMISSION ||
	       (p->priority == BATCH_LANE && !policy_has_operation(p, POLICY_ENROL));
}

/* A passage shares target_fmr between its searches, so twice the floor is still as strict. */
static bool floors_is_set(const struct policy_purpose *p)
{
	return p->search_fmr || (p->target_fmr && p->target_fmr <= 2 * FLOORS_FMR);
}

void policy_review_floors(const struct policy *policy, const struct policy_adviser *to)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (p->search_fmr && p->search_fmr < policy->smallest_fmr)
			policy_advise(
				to, "calibrate the pack on more people (docs/models.md)",
				"purpose %s searches at %g, where the pack's calibration ends, "
				"and not at its search_fmr %g, so it admits more strangers",
				p->name, policy->smallest_fmr, p->search_fmr);
		/* A caller who may erase people, as in a trial, is no gate. */
		if (p->rehearsal || policy_has_operation(p, POLICY_DELETE) ||
		    !floors_is_admission(p) || floors_is_set(p))
			continue;
		policy_advise(to,
			      policy_has_operation(p, POLICY_WALK)
				      ? "add " FLOORS_LINE " (docs/doors.md#a-small-office)"
				      : "unless it searches a watch list, add " FLOORS_LINE
					" (docs/doors.md#a-small-office)",
			      "purpose %s admits people by a search without a floor: among fewer "
			      "than 60 people, it can take one stranger in five for somebody",
			      p->name);
	}
}
