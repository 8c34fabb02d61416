/*
 * Finds the risks that a policy asks for in so many words, and those that no default can remove.
 * Any other way round a refusal belongs into defaults.c, or is a fault for the loader.
 */
#include <inttypes.h>
#include <sys/param.h>

#include "base/clock.h"
#include "findings.h"
#include "galleries.h"
#include "needs.h"
#include "option.h"
#include "review.h"

#define GAPS_WRITES (BIT(ENROL) | BIT(UPDATE))
#define GAPS_JUDGES                                                                                \
	(GAPS_WRITES | BIT(VERIFY) | BIT(COMPARE) | BIT(VERIFY_DOCUMENT) | BIT(IDENTIFY) |         \
	 BIT(WALK))

static bool gaps_judges_alone(const struct policy_purpose *p)
{
	return !p->rehearsal && p->pictures == POLICY_PICTURES_UNATTENDED &&
	       p->operations & GAPS_JUDGES;
}

/* A passage shares target_fmr between its searches, so twice the floor is still as strict. */
static bool gaps_admits_loosely(const struct policy_purpose *p)
{
	return (p->operations & BIT(WALK) || p->identify_for == POLICY_FOR_ADMISSION) &&
	       p->search_fmr > POLICY_FLOOR_FMR &&
	       !(p->target_fmr && p->target_fmr <= 2 * POLICY_FLOOR_FMR);
}

/* Each of these takes a line of the purpose that overrides a default. */
static void gaps_review_choices(const struct policy_purpose *p, struct findings *to)
{
	if (gaps_judges_alone(p) && p->pad == POLICY_PAD_OFF)
		findings_add(
			to,
			"purpose %s is unattended, and checks no liveness: a print or a screen "
			"passes" FINDINGS_REMEDY "remove `pad: off`",
			p->name);
	if (gaps_judges_alone(p) && p->pad == POLICY_PAD_RECORD)
		findings_add(to,
			     "purpose %s only records liveness: a print or a screen "
			     "passes" FINDINGS_REMEDY
			     "once its cameras are commissioned, remove `pad: record`",
			     p->name);
	if (gaps_admits_loosely(p))
		findings_add(to,
			     "purpose %s admits people by a search at %g, which is looser than the "
			     "default of %f: more strangers are taken for somebody" FINDINGS_REMEDY
			     "remove `search_fmr` (docs/doors.md#a-small-office)",
			     p->name, p->search_fmr, POLICY_FLOOR_FMR);
	if (p->identify_for == POLICY_FOR_DUPLICATES && p->pictures != POLICY_PICTURES_FILES &&
	    p->operations & BIT(ENROL) && !p->duplicate_check)
		findings_add(to,
			     "purpose %s enrols an applicant whom its search has found, unless the "
			     "gallery checks for duplicates" FINDINGS_REMEDY
			     "remove `duplicate_check: on_request`",
			     p->name);
	if (p->without_neighbours)
		findings_add(
			to,
			"purpose %s does not correct scores by neighbours: strangers may match "
			"far above the target" FINDINGS_REMEDY
			"remove `neighbours: off` (docs/accuracy.md#your-own-people)",
			p->name);
	if (p->stores_other_face)
		findings_add(to,
			     "purpose %s stores a stranger's face under a subject's "
			     "id" FINDINGS_REMEDY
			     "once its import is done, remove `faces_differ: store`",
			     p->name);
	if (p->operations & BIT(CASES) && !p->authenticates_officers)
		findings_add(to,
			     "purpose %s lets a caller decide cases under any name and "
			     "rank" FINDINGS_REMEDY
			     "remove `officers: stated` (docs/operate.md#add-officers)",
			     p->name);
}

/* A purpose without cases has no officers. Its refusals say what else can be done. */
static void gaps_review_cases(const struct policy *policy, const struct policy_purpose *p,
			      struct findings *to)
{
	bool searches = p->duplicate_check;
	const char *lacking;

	if (!p->cases.open || !(p->operations & GAPS_WRITES))
		return;
	for (size_t i = 0; i < policy->n_galleries; i++) {
		const struct gallery_rules *gallery = &policy->galleries[i];

		searches |= policy_has_gallery(p, gallery->name) && p->target_fpir &&
			    gallery->rules.duplicate_check;
	}
	searches &= !(p->cases.open & BIT(CASE_DUPLICATE));
	if (!p->stores_other_face && !(p->cases.open & BIT(CASE_FACES_DIFFER)))
		lacking = searches ? "duplicate, faces_differ" : "faces_differ";
	else if (searches)
		lacking = "duplicate";
	else
		return;
	findings_add(to,
		     "purpose %s opens no case for %s: no officer can allow a write that it "
		     "refuses" FINDINGS_REMEDY "add that to `open` in its cases",
		     p->name, lacking);
}

/* What the purposes that enrol in one gallery have in common. */
struct gaps_enrolments {
	const struct policy_purpose
		*searcher;     /* one that checks people at a camera for duplicates */
	uint64_t retention_ms; /* the longest; UINT64_MAX is for ever, 0 is none */
};

static bool gaps_writes_to(const struct policy_purpose *p, const char *gallery)
{
	return !p->rehearsal && p->operations & GAPS_WRITES && policy_has_gallery(p, gallery);
}

static struct gaps_enrolments gaps_find_enrolments(const struct policy *policy, const char *gallery)
{
	struct gaps_enrolments all = {0};

	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (!gaps_writes_to(p, gallery) || !(p->operations & BIT(ENROL)))
			continue;
		if (!all.searcher && p->duplicate_check && p->pictures != POLICY_PICTURES_FILES)
			all.searcher = p;
		all.retention_ms = MAX(all.retention_ms, p->retention_ms ?: UINT64_MAX);
	}
	return all;
}

/*
 * Neither rule can be a default: a search for duplicates refuses honest people who look alike, and
 * any retention would erase somebody's data. The doctor holds an import up until it is closed.
 */
static void gaps_review_gallery(const struct policy *policy, const char *gallery,
				struct findings *to)
{
	const struct gaps_enrolments all = gaps_find_enrolments(policy, gallery);
	const struct policy_purpose *rules = &policy_gallery_rules(policy, gallery)->rules;

	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (!gaps_writes_to(p, gallery) || policy_is_import(policy, p))
			continue;
		if (rules->duplicate_check && !p->target_fpir)
			findings_add(to,
				     "purpose %s writes to gallery %s without its duplicate "
				     "check" FINDINGS_REMEDY
				     "give the purpose the `target_fpir` of the "
				     "gallery's other writers",
				     p->name, gallery);
		else if (all.searcher && !rules->duplicate_check && !p->duplicate_check)
			findings_add(to,
				     "purpose %s can give a face a second id in gallery %s, which "
				     "purpose %s refuses" FINDINGS_REMEDY
				     "add to the policy's galleries: `%s: {duplicate_check: "
				     "new_subjects}`%s",
				     p->name, gallery, all.searcher->name, gallery,
				     p->target_fpir ? ""
						    : ", and give the purpose a `target_fpir`");
		if (all.retention_ms && !rules->retention_ms &&
		    (p->retention_ms ?: UINT64_MAX) > all.retention_ms)
			findings_add(to,
				     "a correction under purpose %s keeps a face in gallery %s for "
				     "longer than an enrolment may" FINDINGS_REMEDY
				     "add to the policy's galleries: `%s: {retention: %" PRIu64
				     "d}`",
				     p->name, gallery, gallery,
				     (all.retention_ms - 1) / CLOCK_DAY_MS + 1);
	}
}

void gaps_review(const struct policy *policy, struct findings *to)
{
	struct policy_gallery gallery = {0};

	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (p->rehearsal)
			continue;
		gaps_review_choices(p, to);
		gaps_review_cases(policy, p, to);
		if (p->search_fmr && p->search_fmr < policy->smallest_fmr)
			findings_add(
				to,
				"purpose %s searches at %g, where the pack's calibration ends, "
				"and not at its search_fmr %g, so it admits more "
				"strangers" FINDINGS_REMEDY
				"calibrate the pack on more people (config/packs/README.md)",
				p->name, policy->smallest_fmr, p->search_fmr);
	}
	while (policy_next_gallery(policy, &gallery))
		gaps_review_gallery(policy, gallery.name, to);
}

bool policy_trusts_networks(const struct policy *policy, const struct policy_purpose *purpose)
{
	struct policy_cameras cameras;

	if (!policy_stops_attacks(purpose))
		return false;
	for (size_t at = 0; policy_next_cameras(policy, purpose, &at, &cameras);) {
		if (!cameras.judge_liveness)
			return true;
	}
	return !policy_has_estate(policy);
}

const char *policy_find_trusting(const struct policy *policy)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (gaps_judges_alone(p) && policy_trusts_networks(policy, p))
			return p->name;
	}
	return NULL;
}
