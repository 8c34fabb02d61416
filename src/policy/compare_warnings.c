/* Changes that are often meant, but that take a protection away or make working calls fail. */
#include <string.h>

#include "compare_estate.h"
#include "words.h"

#define BIT(operation) (UINT64_C(1) << POLICY_##operation)

/* The operations that judge a capture, and those whose calls may leave out the gallery. */
#define WARNINGS_CAPTURES                                                                          \
	(BIT(VERIFY) | BIT(COMPARE) | BIT(VERIFY_DOCUMENT) | BIT(IDENTIFY) | BIT(WALK) | BIT(ENROL))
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

static bool warnings_of_liveness(const struct policy *from, const struct policy *to,
				 const struct policy_purpose *p, FILE *out)
{
	if (policy_stops_attacks(p) || p->rehearsal || !(p->operations & WARNINGS_CAPTURES))
		return false;
	for (size_t i = 0; i < from->n_purposes; i++) {
		const struct policy_purpose *former = &from->purposes[i];
		const bool is_same = !strcmp(former->name, p->name);

		if (!policy_stops_attacks(former) ||
		    (!is_same && !warnings_takes_over(from, former, p)))
			continue;
		fprintf(out, "warning: %s: liveness %s (option pad)", p->name,
			p->pad == POLICY_PAD_OFF ? "is off" : "is only recorded");
		if (!is_same)
			fprintf(out, ", unlike under %s", former->name);
		fputs(", so a print or a screen can pass", out);
		words_put_users(to, p, out);
		fputc('\n', out);
		return true;
	}
	return false;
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

static bool warnings_of_purposes(const struct policy *from, const struct policy *to,
				 const struct policy_purpose *former, FILE *out)
{
	struct warnings_call call;

	for (size_t at = 0, n = 0; warnings_next_caller(to, &at, &call);) {
		if (!warnings_find_ambiguous(from, to, former, &call))
			continue;
		fprintf(out,
			"warning: %s: calls without a purpose%s become ambiguous, and fail; class "
			"%s has the operation %s under ",
			former->name, !call.gallery && former->n_galleries ? " and a gallery" : "",
			call.class, policy_operation_name(call.operation));
		for (size_t i = 0; i < to->n_purposes; i++) {
			if (warnings_fits(&to->purposes[i], &call))
				fprintf(out, "%s%s", n++ ? " and " : "", to->purposes[i].name);
		}
		words_put_users(to, former, out);
		fputc('\n', out);
		return true;
	}
	return false;
}

static bool warnings_has_one_gallery(const struct policy_purpose *p)
{
	return p->n_galleries == 1 && strcmp(p->galleries[0], "*") != 0;
}

static bool warnings_of_galleries(const struct policy *to, const struct policy_purpose *former,
				  FILE *out)
{
	const struct policy_purpose *p = policy_find(to, former->name);

	if (!p || !warnings_has_one_gallery(former) || warnings_has_one_gallery(p) ||
	    !(p->operations & former->operations & WARNINGS_ONE_GALLERY))
		return false;
	fprintf(out, "warning: %s: calls without a gallery become ambiguous, and fail", p->name);
	words_put_users(to, p, out);
	fputc('\n', out);
	return true;
}

size_t compare_warnings(const struct policy *from, const struct policy *to, FILE *out)
{
	size_t n = 0;

	for (size_t i = 0; i < to->n_purposes; i++)
		n += warnings_of_liveness(from, to, &to->purposes[i], out);
	for (size_t i = 0; i < from->n_purposes; i++) {
		n += warnings_of_purposes(from, to, &from->purposes[i], out);
		n += warnings_of_galleries(to, &from->purposes[i], out);
	}
	return n;
}
