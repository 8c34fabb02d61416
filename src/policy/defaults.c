/* The defaults of a purpose that follow from its other options. */
#include "base/clock.h"
#include "option.h"

#define DEFAULTS_CANDIDATES 10
#define DEFAULTS_PAD_BPCER  0.01
#define DEFAULTS_ATTEMPTS   5
#define DEFAULTS_SEARCHES   10
#define DEFAULTS_MINUTE_MS  UINT64_C(60000)
#define DEFAULTS_WINDOW_MS  (10 * DEFAULTS_MINUTE_MS)
#define DEFAULTS_REFER_MS   (7 * CLOCK_DAY_MS)
/* An applicant at a counter may have to wait for an officer between a capture and its enrolment. */
#define DEFAULTS_ATTENDED_LIFETIME_MS   (30 * DEFAULTS_MINUTE_MS)
#define DEFAULTS_UNATTENDED_LIFETIME_MS (5 * DEFAULTS_MINUTE_MS)

static enum batch_priority defaults_priority(uint64_t operations)
{
	if (operations & BIT(IDENTIFY))
		return BATCH_LANE;
	if (operations & BIT(ADMIN))
		return BATCH_BULK;
	if (operations &
	    (BIT(VERIFY) | BIT(COMPARE) | BIT(VERIFY_DOCUMENT) | BIT(WALK) | BIT(SHARE)))
		return BATCH_LANE;
	return operations & (BIT(ENROL) | BIT(ANALYSE) | BIT(EXTRACT) | BIT(EXPECT)) ? BATCH_KIOSK
										     : BATCH_BULK;
}

/* Returns whether the purpose has a use for this option, and does not state it. */
static bool defaults_is_open(const struct yaml_value *map, const struct policy_purpose *p,
			     const char *key)
{
	const struct policy_option *option = policy_find_option(key);

	return option && option->used_by & p->operations && !yaml_find(map, key);
}

static void defaults_guard_unattended(const struct yaml_value *map, struct policy_purpose *p)
{
	if (!yaml_find(map, "pad"))
		p->pad = POLICY_PAD_REFER;
	if (defaults_is_open(map, p, "attempts")) {
		p->attempts.limit = DEFAULTS_ATTEMPTS;
		p->attempts.window_ms = DEFAULTS_WINDOW_MS;
	}
	if (defaults_is_open(map, p, "searches")) {
		p->searches.limit = DEFAULTS_SEARCHES;
		p->searches.window_ms = DEFAULTS_WINDOW_MS;
	}
	/* A purpose that counts at each endpoint has chosen not to stop an id everywhere. */
	if (p->cases.open && !p->cases.refer_ms && !p->attempts.by_endpoint)
		p->cases.refer_ms = DEFAULTS_REFER_MS;
	p->enrols_matched =
		p->operations & BIT(ENROL) && p->operations & (BIT(COMPARE) | BIT(VERIFY_DOCUMENT));
}

static void defaults_guard_camera(const struct yaml_value *map, struct policy_purpose *p)
{
	const bool is_attended = p->pictures == POLICY_PICTURES_ATTENDED;

	p->fresh_captures = true;
	if (!p->capture_lifetime_ms)
		p->capture_lifetime_ms = is_attended ? DEFAULTS_ATTENDED_LIFETIME_MS
						     : DEFAULTS_UNATTENDED_LIFETIME_MS;
	if (p->identify_for == POLICY_FOR_DUPLICATES && defaults_is_open(map, p, "duplicate_check"))
		p->duplicate_check = POLICY_CHECK_NEW_SUBJECTS;
	if (!is_attended)
		defaults_guard_unattended(map, p);
}

void policy_fill_defaults(const struct yaml_value *map, struct policy_purpose *p)
{
	if (!yaml_find(map, "pictures"))
		p->pictures = POLICY_PICTURES_FILES;
	/* A rehearsal looks at no picture. */
	if (p->pictures != POLICY_PICTURES_FILES && !p->rehearsal)
		defaults_guard_camera(map, p);
	if (defaults_is_open(map, p, "search_fmr") &&
	    (p->operations & BIT(WALK) || p->identify_for == POLICY_FOR_ADMISSION))
		p->search_fmr = POLICY_FLOOR_FMR;
	if (p->operations & BIT(CASES) && !yaml_find(map, "officers"))
		p->authenticates_officers = true;
	if (p->target_fpir && !p->max_candidates)
		p->max_candidates = DEFAULTS_CANDIDATES;
	if (p->pad != POLICY_PAD_OFF && !p->pad_threshold && !p->pad_bpcer)
		p->pad_bpcer = DEFAULTS_PAD_BPCER;
	if (!yaml_find(map, "priority"))
		p->priority = p->rehearsal ? BATCH_BULK : defaults_priority(p->operations);
}

static bool defaults_has_one_officer(const struct policy *policy, const char *gallery)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *desk = &policy->purposes[i];

		if (desk->office_of_one && policy_has_gallery(desk, gallery))
			return true;
	}
	return false;
}

/* A confirmed duplicate bars an id for ten years. An office of one never needs a second officer. */
void policy_fill_joint_defaults(struct policy *policy)
{
	for (struct policy_purpose *p = policy->purposes; p < policy->purposes + policy->n_purposes;
	     p++) {
		for (size_t i = 0; !p->cases.states_second_officer && i < p->n_galleries; i++) {
			if (!defaults_has_one_officer(policy, p->galleries[i]))
				p->cases.second_officer = p->cases.open & BIT(CASE_DUPLICATE);
		}
	}
}
