/* Finds the ways round a refusal that a policy leaves open, each with the line that closes it. */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "galleries.h"
#include "guards.h"
#include "loaded.h"
#include "members.h"
#include "needs.h"

#define BIT(operation) (1u << POLICY_##operation)
#define GAPS_WRITES    (BIT(ENROL) | BIT(UPDATE))
#define GAPS_MEETS     (BIT(VERIFY) | BIT(IDENTIFY) | BIT(WALK) | BIT(ENROL))
#define GAPS_JUDGES    (GAPS_MEETS | BIT(COMPARE) | BIT(VERIFY_DOCUMENT))

/* What the purposes of one gallery state. */
struct gallery_use {
	bool meets_people, checks_duplicates;
	uint64_t retention_ms; /* the longest of those that enrol; UINT64_MAX is for ever */
};

/* No refusal can hold against a caller who may erase the subject, as in a trial. */
static bool gaps_meets_people(const struct policy_purpose *p)
{
	return !p->rehearsal && p->priority != BATCH_BULK && p->operations & GAPS_MEETS &&
	       !(p->operations & BIT(DELETE));
}

/* A policy does not say who stands by, so a class is unattended unless its name suggests staff. */
static bool gaps_is_staffed(const char *class)
{
	static const char *const words[] = {"counter",   "desk",  "officer",
					    "registrar", "admin", "trial"};

	for (const char *at = class; *at; at += strspn(at, "-_.")) {
		const size_t len = strcspn(at, "-_.");

		for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
			if (len == strlen(words[i]) && !strncasecmp(at, words[i], len))
				return !strcasestr(class, "kiosk");
		}
		at += len;
	}
	return false;
}

static bool gaps_is_unattended(const struct policy_purpose *p)
{
	for (size_t i = 0; i < p->n_classes && !policy_is_personal(p); i++) {
		if (!gaps_is_staffed(p->classes[i]))
			return true;
	}
	return policy_stops_attacks(p);
}

static struct gallery_use gaps_find_use(const struct policy *policy, const char *gallery)
{
	struct gallery_use use = {0};

	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (p->rehearsal || !policy_has_gallery(p, gallery))
			continue;
		use.meets_people |= gaps_meets_people(p);
		use.checks_duplicates |= gaps_meets_people(p) && p->duplicate_check;
		if (p->operations & BIT(ENROL))
			use.retention_ms = MAX(use.retention_ms, p->retention_ms ?: UINT64_MAX);
	}
	return use;
}

/* Returns the gallery's own rules: those for a purpose that can search, and states nothing else. */
static struct policy_purpose gaps_rules_of(const struct policy *policy, const char *gallery)
{
	return policy_admission(policy, &(struct policy_purpose){.target_fpir = 1}, gallery);
}

static void gaps_report_rule(const struct policy_adviser *to, const char *gallery, const char *key,
			     const char *value, const char *danger)
{
	char fix[YAML_MESSAGE_LEN];

	snprintf(fix, sizeof(fix), "add to the policy's galleries: `%s: {%s: %s}`", gallery, key,
		 value);
	policy_advise(to, fix, "gallery %s has no %s: %s", gallery, key, danger);
}

static void gaps_review_gallery(const struct policy *policy, const char *gallery,
				const struct policy_adviser *to)
{
	const struct gallery_use use = gaps_find_use(policy, gallery);
	const struct policy_purpose rules = gaps_rules_of(policy, gallery);
	char days[32];

	if (!use.meets_people)
		return;
	if (!rules.has_standing)
		gaps_report_rule(to, gallery, "standing", gallery,
				 "a refused person can try again at the next endpoint. Galleries "
				 "that share their ids need the same name");
	if (!rules.refers_other_face)
		gaps_report_rule(to, gallery, "faces_differ", "refer",
				 "a purpose without that option stores a stranger's face under a "
				 "subject's id");
	if (use.checks_duplicates && !rules.duplicate_check)
		gaps_report_rule(to, gallery, "duplicate_check", "new_subjects",
				 "a purpose without that option can give a face a second id");
	if (rules.retention_ms || !use.retention_ms || use.retention_ms == UINT64_MAX)
		return;
	snprintf(days, sizeof(days), "%" PRIu64 "d", (use.retention_ms - 1) / CLOCK_DAY_MS + 1);
	gaps_report_rule(to, gallery, "retention", days,
			 "a correction can keep a face for longer than an enrolment may");
}

static void gaps_review_endpoint(const struct policy_purpose *p, const struct policy_adviser *to)
{
	const bool enrols = p->operations & BIT(ENROL), verifies = p->operations & BIT(VERIFY);

	if (!p->has_standing && policy_has_gallery(p, "*"))
		policy_advise(to,
			      "add each to the policy's galleries, as in `people: {standing: "
			      "people, faces_differ: refer}`",
			      "purpose %s may use every gallery, and none has a standing", p->name);
	if (enrols && p->operations & (BIT(COMPARE) | BIT(VERIFY_DOCUMENT)) &&
	    gaps_is_unattended(p) && !p->enrols_matched)
		policy_advise(to, "if no officer attends its endpoints, add `enrols: matched`",
			      "purpose %s can enrol a face that has not matched the document",
			      p->name);
	/* A purpose that counts at each endpoint has chosen not to stop an id everywhere. */
	if (!p->cases.refer_ms && !p->attempts.by_endpoint &&
	    (verifies || (enrols && (p->attempts.limit || policy_stops_attacks(p)))))
		policy_advise(to,
			      p->cases.open ? "add to its cases: `refer_for: 7d`"
					    : "add `cases: {open: [refer], keep: 30d, keep_image: "
					      "portrait, refer_for: 7d}`",
			      "purpose %s has no refer_for: an attack or an adverse finding stops "
			      "no later call",
			      p->name);
}

static void gaps_report_case(const struct policy_adviser *to, const struct policy_purpose *p,
			     const char *kind, const char *further)
{
	char fix[YAML_MESSAGE_LEN];

	if (p->cases.open)
		snprintf(fix, sizeof(fix), "add to its cases: `open: [%s]`%s", kind, further);
	else
		snprintf(fix, sizeof(fix),
			 "add `cases: {open: [%s], keep: 30d, keep_image: portrait}`%s", kind,
			 further);
	policy_advise(
		to, fix,
		"purpose %s opens no case for %s: no officer can allow a write that it refuses",
		p->name, kind);
}

/* The line repeats the terms of the largest search that enrols in the purpose's galleries. */
static void gaps_report_unsearched(const struct policy *policy, const struct policy_purpose *p,
				   const char *gallery, const struct policy_adviser *to)
{
	const struct policy_purpose *like = &(struct policy_purpose){.target_fpir = 0.05};
	char fix[YAML_MESSAGE_LEN];

	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *other = &policy->purposes[i];

		if (other->operations & BIT(ENROL) && other->target_fpir &&
		    (!like->name || other->gallery_size > like->gallery_size) &&
		    (policy_has_gallery(other, gallery) || policy_has_gallery(p, "*")))
			like = other;
	}
	snprintf(fix, sizeof(fix),
		 "if it is for an import, remove it afterwards; otherwise add `target_fpir: %g`%s",
		 like->target_fpir, policy_goes_by_gallery(like) ? ", `calibration: gallery`" : "");
	policy_advise(to, fix, "purpose %s writes to gallery %s without its duplicate check",
		      p->name, gallery);
}

static void gaps_review_writer(const struct policy *policy, const struct policy_purpose *p,
			       const struct policy_adviser *to)
{
	bool refers = p->refers_other_face, searches = p->duplicate_check;

	for (size_t i = 0; i < policy->n_galleries; i++) {
		const struct gallery_rules *gallery = &policy->galleries[i];

		if (!policy_has_gallery(p, gallery->name))
			continue;
		refers |= gallery->standing || gallery->rules.refers_other_face;
		searches |= gallery->rules.duplicate_check && p->target_fpir;
		if (gallery->rules.duplicate_check && !p->target_fpir &&
		    !policy_is_import(policy, p))
			gaps_report_unsearched(policy, p, gallery->name, to);
	}
	if (refers && !(p->cases.open & BIT(CASE_FACES_DIFFER)))
		gaps_report_case(to, p, "faces_differ",
				 p->refers_other_face ? "" : "; add `faces_differ: refer`");
	if (searches && !(p->cases.open & BIT(CASE_DUPLICATE)))
		gaps_report_case(to, p, "duplicate", "");
}

static bool gaps_judges_alone(const struct policy_purpose *p)
{
	return !p->rehearsal && p->priority != BATCH_BULK && p->operations & GAPS_JUDGES &&
	       gaps_is_unattended(p);
}

void policy_review_gaps(const struct policy *policy, const struct policy_adviser *to)
{
	struct policy_gallery gallery = {0};

	while (policy_next_gallery(policy, &gallery))
		gaps_review_gallery(policy, gallery.name, to);
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (gaps_meets_people(p))
			gaps_review_endpoint(p, to);
		if (p->pad == POLICY_PAD_RECORD && gaps_judges_alone(p))
			policy_advise(
				to, "once its cameras are commissioned, write `pad: refer`",
				"purpose %s only records liveness: a print or a screen passes",
				p->name);
		if (p->operations & GAPS_WRITES && !p->rehearsal)
			gaps_review_writer(policy, p, to);
	}
}

/* The advice does not spell out how to switch a guard off, so that nobody pastes that. */
static void gaps_review_captures(const struct yaml_value *purpose, const struct policy_adviser *to)
{
	static const struct {
		const char *lack, *lines;
	} gaps[] = {
		{"liveness or freshness: a screen or a copied file passes",
		 "`pad: refer`, `pad_bpcer: 0.01`, `fresh_captures: true`"},
		{"freshness: a copied file passes", "`fresh_captures: true`"},
		{"liveness: a print or a screen passes", "`pad: refer`, `pad_bpcer: 0.01`"},
	};
	const bool has_pad = yaml_find(purpose, "pad"),
		   has_fresh = yaml_find(purpose, "fresh_captures");
	const size_t at = has_fresh ? 2 : has_pad;
	char fix[YAML_MESSAGE_LEN];

	if (has_pad && has_fresh)
		return;
	snprintf(fix, sizeof(fix),
		 "add %s; if an officer takes each picture, see docs/deploy.md#unattended-purposes",
		 gaps[at].lines);
	policy_advise(to, fix, "purpose %s checks no %s", yaml_find_text(purpose, "name"),
		      gaps[at].lack);
}

void policy_review_unattended(const struct policy *policy, const struct policy_adviser *to)
{
	const struct yaml_value *map = yaml_find(yaml_tree_root(policy->tree), "purposes")->first;

	for (size_t i = 0; i < policy->n_purposes; i++, map = map->next) {
		if (gaps_judges_alone(&policy->purposes[i]))
			gaps_review_captures(map, to);
	}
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
