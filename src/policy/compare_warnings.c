/* Changes that are often meant, but that take a protection away or make working calls fail. */
#include <string.h>

#include "findings.h"
#include "words.h"

/* The operations that judge a capture, and those whose calls may leave out the gallery. */
#define WARNINGS_CAPTURES                                                                          \
	(BIT(VERIFY) | BIT(COMPARE) | BIT(VERIFY_DOCUMENT) | BIT(IDENTIFY) | BIT(WALK) |           \
	 BIT(ENROL) | BIT(UPDATE))
#define WARNINGS_ONE_GALLERY (BIT(VERIFY) | BIT(IDENTIFY) | BIT(WALK) | BIT(ENROL) | BIT(READ))

/* A call that names no purpose. */
struct warnings_call {
	const char *class, *supplier;
	enum policy_operation operation;
	const char *gallery; /* NULL if it names none */
};

/* Returns whether a class of p is new to it, and has had the same calls under `former`. */
static bool warnings_takes_over(const struct policy *from, const struct policy_purpose *former,
				const struct policy_purpose *p)
{
	const struct policy_purpose *before = policy_find(from, p->name);

	for (size_t i = 0; i < former->n_classes; i++) {
		const char *class = former->classes[i];
		const bool had = before && policy_lists(before->classes, before->n_classes, class);
		const uint64_t gained = p->operations & ~(had ? before->operations : 0);

		if (policy_lists(p->classes, p->n_classes, class) &&
		    gained & former->operations & WARNINGS_CAPTURES)
			return true;
	}
	return false;
}

/* Ends a line with the number of endpoints that it is about, and the remedy. */
static void warnings_end(struct findings *to, const struct policy *policy,
			 const struct policy_purpose *p, const char *remedy)
{
	words_put_users(policy, p, to->out);
	fprintf(to->out, FINDINGS_REMEDY "%s\n", remedy);
	to->n++;
}

/* Lists the guards that the former purpose had and p lacks, each behind ", ". */
static void warnings_list_losses(const struct policy_purpose *former,
				 const struct policy_purpose *p, char out[YAML_MESSAGE_LEN])
{
	const bool searches = p->operations & (BIT(IDENTIFY) | BIT(WALK));
	const bool enrols = p->operations & BIT(ENROL);
	const struct {
		bool is_lost;
		const char *guard;
	} all[] = {
		{policy_stops_attacks(former) && !policy_stops_attacks(p), "liveness"},
		{former->fresh_captures && !p->fresh_captures, "fresh captures"},
		{former->attempts.limit && !p->attempts.limit, "the limit on attempts"},
		{searches && former->searches.limit && !p->searches.limit, "the limit on searches"},
		{searches && former->search_fmr && !p->search_fmr, "the floor of searches"},
		{enrols && former->enrols_matched && !p->enrols_matched,
		 "the match before an enrolment"},
		{enrols && former->duplicate_check && !p->duplicate_check, "the duplicate check"},
		{p->cases.open && former->cases.refer_ms && !p->cases.refer_ms,
		 "the referral after a finding"},
	};
	size_t len = 0;

	*out = '\0';
	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]) && len < YAML_MESSAGE_LEN; i++) {
		if (all[i].is_lost)
			len += (size_t)snprintf(out + len, YAML_MESSAGE_LEN - len, ", %s",
						all[i].guard);
	}
}

/* One word stands for several guards, and some of them have no option whose change would show. */
static bool warnings_of_pictures(const struct policy *to, const struct policy_purpose *former,
				 const struct policy_purpose *p, struct findings *out)
{
	char lost[YAML_MESSAGE_LEN];

	warnings_list_losses(former, p, lost);
	if (p->pictures == former->pictures || !*lost)
		return false;
	fprintf(out->out, FINDINGS_WARNING "%s: `pictures` takes guards away", p->name);
	if (strcmp(former->name, p->name) != 0)
		fprintf(out->out, " that %s had", former->name);
	fprintf(out->out, ":%s", lost + 1);
	warnings_end(out, to, p, "if nobody attends its cameras, write `pictures: unattended`");
	return true;
}

static bool warnings_of_liveness(const struct policy *to, const struct policy_purpose *former,
				 const struct policy_purpose *p, struct findings *out)
{
	if (!policy_stops_attacks(former) || policy_stops_attacks(p))
		return false;
	fprintf(out->out, FINDINGS_WARNING "%s: liveness %s (option pad)", p->name,
		p->pad == POLICY_PAD_OFF ? "is off" : "is only recorded");
	if (strcmp(former->name, p->name) != 0)
		fprintf(out->out, ", unlike under %s", former->name);
	fputs(", so a print or a screen can pass", out->out);
	warnings_end(out, to, p, "write `pad: refer`, unless you mean it");
	return true;
}

/* Either direction lets people through who were stopped before. */
static bool warnings_of_identify(const struct policy *to, const struct policy_purpose *former,
				 const struct policy_purpose *p, struct findings *out)
{
	const bool admits = p->identify_for == POLICY_FOR_ADMISSION;

	if (!(p->operations & former->operations & BIT(IDENTIFY)) ||
	    p->identify_for == former->identify_for)
		return false;
	fprintf(out->out, FINDINGS_WARNING "%s: by `identify_for`, %s", p->name,
		admits ? "a person who is found now goes on, and calls no officer"
		       : "a stranger now goes on, because nobody is found");
	if (strcmp(former->name, p->name) != 0)
		fprintf(out->out, ", unlike under %s", former->name);
	warnings_end(out, to, p,
		     admits ? "for applicants and watch lists, write `identify_for: duplicates`"
			    : "for a gate or a door, write `identify_for: admission`");
	return true;
}

/* Compares p with its former self, and with the purposes whose callers it takes over. */
static void warnings_of_guards(const struct policy *from, const struct policy *to,
			       const struct policy_purpose *p, struct findings *out)
{
	bool of_captures = false, of_identify = false;

	if (p->rehearsal || !(p->operations & WARNINGS_CAPTURES))
		return;
	for (size_t i = 0; i < from->n_purposes; i++) {
		const struct policy_purpose *former = &from->purposes[i];

		if (former->rehearsal ||
		    (strcmp(former->name, p->name) != 0 && !warnings_takes_over(from, former, p)))
			continue;
		of_captures = of_captures || warnings_of_pictures(to, former, p, out) ||
			      warnings_of_liveness(to, former, p, out);
		of_identify = of_identify || warnings_of_identify(to, former, p, out);
	}
}

/* This follows the rule by which the service chooses a purpose (service/core/implied.c). */
static bool warnings_fits(const struct policy_purpose *p, const struct warnings_call *call)
{
	return !p->rehearsal && policy_has_operation(p, call->operation) &&
	       policy_is_for(p, call->class, call->supplier) &&
	       (!call->gallery || !p->n_galleries || policy_has_gallery(p, call->gallery));
}

static size_t warnings_count_fitting(const struct policy *policy, const struct warnings_call *call)
{
	size_t n = 0;

	for (size_t i = 0; i < policy->n_purposes; i++)
		n += warnings_fits(&policy->purposes[i], call);
	return n;
}

/* Finds an operation and a gallery for which only `former` fitted, and several purposes fit now. */
static bool warnings_find_ambiguous(const struct policy *from, const struct policy *to,
				    const struct policy_purpose *former, struct warnings_call *call)
{
	for (int operation = 0; operation < POLICY_OPERATIONS; operation++) {
		call->operation = (enum policy_operation)operation;
		for (size_t i = 0; i <= former->n_galleries; i++) {
			call->gallery = i < former->n_galleries ? former->galleries[i] : NULL;
			if (warnings_fits(former, call) &&
			    warnings_count_fitting(from, call) == 1 &&
			    warnings_count_fitting(to, call) > 1)
				return true;
		}
	}
	return false;
}

/* Walks the groups of the estate. Without one, it walks the classes that the purposes name. */
static bool warnings_next_caller(const struct policy *policy, size_t *at,
				 struct warnings_call *call)
{
	size_t left = (*at)++;

	if (left < policy->n_groups)
		*call = (struct warnings_call){.class = policy->groups[left].class,
					       .supplier = policy->groups[left].supplier};
	if (policy->n_groups)
		return left < policy->n_groups;
	for (const struct policy_purpose *p = policy->purposes;
	     p < policy->purposes + policy->n_purposes; left -= p++->n_classes) {
		if (left < p->n_classes) {
			*call = (struct warnings_call){.class = p->classes[left], .supplier = ""};
			return true;
		}
	}
	return false;
}

static void warnings_of_purposes(const struct policy *from, const struct policy *to,
				 const struct policy_purpose *former, struct findings *out)
{
	struct warnings_call call;

	for (size_t at = 0, n = 0; warnings_next_caller(to, &at, &call);) {
		if (!warnings_find_ambiguous(from, to, former, &call))
			continue;
		fprintf(out->out,
			FINDINGS_WARNING
			"%s: calls without a purpose%s become ambiguous, and fail; class "
			"%s has the operation %s under ",
			former->name, !call.gallery && former->n_galleries ? " and a gallery" : "",
			call.class, policy_operation_name(call.operation));
		for (size_t i = 0; i < to->n_purposes; i++) {
			if (warnings_fits(&to->purposes[i], &call))
				fprintf(out->out, "%s%s", n++ ? " and " : "", to->purposes[i].name);
		}
		warnings_end(out, to, former, "first have these callers name their purpose");
		return;
	}
}

static bool warnings_has_one_gallery(const struct policy_purpose *p)
{
	return p->n_galleries == 1 && strcmp(p->galleries[0], "*") != 0;
}

static void warnings_of_galleries(const struct policy *to, const struct policy_purpose *former,
				  struct findings *out)
{
	const struct policy_purpose *p = policy_find(to, former->name);

	if (!p || !warnings_has_one_gallery(former) || warnings_has_one_gallery(p) ||
	    !(p->operations & former->operations & WARNINGS_ONE_GALLERY))
		return;
	fprintf(out->out, FINDINGS_WARNING "%s: calls without a gallery become ambiguous, and fail",
		p->name);
	warnings_end(out, to, p, "first have these callers name their gallery");
}

void compare_warnings(const struct policy *from, const struct policy *to, struct findings *out)
{
	for (size_t i = 0; i < to->n_purposes; i++)
		warnings_of_guards(from, to, &to->purposes[i], out);
	for (size_t i = 0; i < from->n_purposes; i++) {
		warnings_of_purposes(from, to, &from->purposes[i], out);
		warnings_of_galleries(to, &from->purposes[i], out);
	}
}
