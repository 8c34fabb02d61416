/* Finds the guards that a purpose states, and that one of its operations ignores. */
#include "guards.h"

#include <stdarg.h>
#include <string.h>

#include "members.h"
#include "option.h"

#define BIT(operation) (UINT64_C(1) << POLICY_##operation)

void policy_advise(const struct policy_adviser *to, const char *fix, const char *format, ...)
{
	char found[YAML_MESSAGE_LEN];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(found, sizeof(found), format, arguments);
	va_end(arguments);
	to->say(to->ctx, found, fix);
}

bool policy_is_personal(const struct policy_purpose *purpose)
{
	return purpose->authenticates_officers && !(purpose->operations & policy_desk_operations);
}

static bool guards_has_region(const struct policy *policy, const struct policy_purpose *p)
{
	for (size_t i = 0; i < policy->n_groups; i++) {
		const struct estate_group *group = &policy->groups[i];

		if (group->region.right > 0 && policy_is_for(p, group->class, group->supplier))
			return true;
	}
	return false;
}

/* The region is the only guard that is no option of a purpose. */
static bool guards_is_stated(const struct policy *policy, const struct policy_purpose *p,
			     const char *key)
{
	const struct policy_option *o = policy_find_option(key);

	if (!o)
		return guards_has_region(policy, p);
	return memcmp((const char *)p + o->at, (const char *)&policy_purpose_default + o->at,
		      o->size) != 0;
}

/* Returns the operations that ignore a guard under this purpose. */
static uint64_t guards_ignoring(const struct policy_purpose *p, const struct policy_lapse *lapse)
{
	uint64_t ignoring = lapse->ignored_by;

	if (!strcmp(lapse->key, "officers"))
		return policy_is_personal(p) ? 0 : ignoring;
	/* A purpose that lists the limited operations has left the others out deliberately. */
	if (!strcmp(lapse->key, "attempts") && p->attempts.operations)
		return 0;
	/* The face has then passed the guards of a comparison, and a search only precedes that. */
	if (p->enrols_matched)
		ignoring &= ~(BIT(ENROL) | BIT(IDENTIFY));
	return ignoring;
}

static void guards_report(const struct policy_adviser *to, const struct policy_purpose *p,
			  const char *key, uint64_t ignoring, const char *fix)
{
	char names[YAML_MESSAGE_LEN];
	size_t len = 0;

	for (unsigned i = 0; i < POLICY_OPERATIONS && len < sizeof(names); i++) {
		if ((ignoring & p->operations) >> i & 1)
			len += (size_t)snprintf(names + len, sizeof(names) - len, "%s%s",
						len ? ", " : "", policy_operation_names[i]);
	}
	if (len)
		policy_advise(to, fix, "purpose %s: `%s` does not apply to %s", p->name, key,
			      names);
}

static void guards_review_purpose(const struct policy *policy, const struct policy_purpose *p,
				  const struct policy_adviser *to)
{
	for (const struct policy_lapse *lapse = policy_lapses; lapse->key; lapse++) {
		if (guards_is_stated(policy, p, lapse->key))
			guards_report(to, p, lapse->key, guards_ignoring(p, lapse),
				      "give such operations a purpose and a class of their own "
				      "(docs/guards.md)");
	}
	if (p->attempts.limit && !p->attempts.operations && p->operations & BIT(VERIFY))
		guards_report(
			to, p, "attempts", BIT(COMPARE) | BIT(VERIFY_DOCUMENT) | BIT(IDENTIFY),
			"list what is limited in attempts, as in `operations: [verify, compare]`");
}

void policy_review_guards(const struct policy *policy, const struct policy_adviser *to)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		if (!policy->purposes[i].rehearsal)
			guards_review_purpose(policy, &policy->purposes[i], to);
	}
}
