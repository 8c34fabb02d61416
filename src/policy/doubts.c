/*
 * A change that only takes rights away is no new doubt, because a stolen endpoint cannot wait. A
 * name that replaces another one is. No reason proposes a value.
 */
#include "doubts.h"

#include <stdarg.h>
#include <string.h>

#include "base/parse.h"
#include "galleries.h"

/* A lost zero changes a value tenfold. The factor is a little less, because rates are rounded. */
#define DOUBTS_TENFOLD 9.999

__attribute__((format(printf, 3, 4))) static void doubts_add(struct doubts *doubts, bool is_new,
							     const char *format, ...)
{
	const size_t len = strlen(doubts->why);
	char reason[DOUBTS_WHY_LEN / 2];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(reason, sizeof(reason), format, arguments);
	va_end(arguments);
	snprintf(doubts->why + len, sizeof(doubts->why) - len, "; %s", reason);
	doubts->is_new |= is_new;
}

static double doubts_read_rate(const struct yaml_value *value)
{
	double rate;

	return value && !parse_double(value->text, 0, 1, &rate) ? rate : 0;
}

static void doubts_of_rate(double limit, const struct yaml_value *value,
			   const struct yaml_value *was, struct doubts *out)
{
	const double rate = doubts_read_rate(value), before = doubts_read_rate(was);

	if (rate > limit)
		doubts_add(out, rate != before, "%s is a share, so this is %g %%", value->key,
			   100 * rate);
	else if (before > 0 && rate > before * DOUBTS_TENFOLD)
		doubts_add(out, true, "%s is %.0f times as high", value->key, rate / before);
}

/* Returns 0 for no value, and for "for ever". */
static double doubts_read_ms(const struct yaml_value *value)
{
	uint64_t ms;

	return value && !parse_duration_ms(value->text, 1, INT64_MAX, &ms) ? (double)ms : 0;
}

static void doubts_of_time(double limit_ms, const struct yaml_value *value,
			   const struct yaml_value *was, struct doubts *out)
{
	const double ms = doubts_read_ms(value), before = doubts_read_ms(was);

	if (!ms)
		return;
	if (ms < limit_ms)
		doubts_add(out, ms != before, "%s is unusually short", value->key);
	else if (before > ms * DOUBTS_TENFOLD)
		doubts_add(out, true, "%s was %.0f times as long", value->key, before / ms);
}

/* Walks a list of names, or a single name. The walk begins with NULL. */
static const struct yaml_value *doubts_next(const struct yaml_value *names,
					    const struct yaml_value *at)
{
	if (!names || names->kind == YAML_SCALAR)
		return at ? NULL : names;
	return at ? at->next : names->first;
}

static bool doubts_has_name(const struct yaml_value *names, const char *name)
{
	for (const struct yaml_value *v = NULL; (v = doubts_next(names, v));) {
		if (!strcmp(v->text, name))
			return true;
	}
	return false;
}

/* Returns the first name that the others lack. With facts, it has to be a gallery that exists. */
static const char *doubts_find_own(const struct yaml_value *names, const struct yaml_value *others,
				   const struct policy_facts *facts)
{
	if (doubts_has_name(others, "*"))
		return NULL;
	for (const struct yaml_value *v = NULL; (v = doubts_next(names, v));) {
		if (!doubts_has_name(others, v->text) &&
		    (!facts || facts->has_gallery(facts->ctx, v->text)))
			return v->text;
	}
	return NULL;
}

static void doubts_of_replacing(const struct yaml_value *value, const struct yaml_value *was,
				const struct policy_facts *facts, struct doubts *out)
{
	const char *lost = doubts_find_own(was, value, facts);

	if (lost && doubts_find_own(value, was, NULL))
		doubts_add(out, true, "another name replaces %s", lost);
}

/* Counts the places at which purposes name a gallery. "*" is not counted. */
static unsigned doubts_count_mentions(const struct policy *policy, const char *gallery)
{
	unsigned n = 0;

	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		for (size_t j = 0; j < p->n_galleries; j++)
			n += !strcmp(p->galleries[j], gallery);
		n += p->morphs.gallery && !strcmp(p->morphs.gallery, gallery);
	}
	return n;
}

static bool doubts_exists(const struct doubts_scope *scope, const char *gallery)
{
	return scope->facts && scope->facts->has_gallery(scope->facts->ctx, gallery);
}

/* A gallery with an entry under `galleries` is planned, even if nobody has created it yet. */
static bool doubts_is_known(const struct doubts_scope *scope, const char *gallery)
{
	return !strcmp(gallery, "*") || policy_gallery_rules(scope->policy, gallery)->name ||
	       doubts_exists(scope, gallery);
}

/*
 * Returns whether a missing gallery stands out. It does not before the first one is created or
 * planned, nor in a trial, which enrols and deletes by itself.
 */
static bool doubts_expects_galleries(const struct doubts_scope *scope,
				     const struct policy_purpose *purpose)
{
	return (scope->facts->has_galleries || scope->policy->n_galleries) &&
	       !(policy_has_operation(purpose, POLICY_ENROL) &&
		 policy_has_operation(purpose, POLICY_DELETE));
}

static void doubts_of_galleries(const struct doubts_scope *scope,
				const struct policy_purpose *purpose,
				const struct yaml_value *value, const struct yaml_value *was,
				struct doubts *out)
{
	if (purpose->rehearsal)
		return;
	doubts_of_replacing(value, was, scope->facts, out);
	if (!scope->facts || !doubts_expects_galleries(scope, purpose))
		return;
	for (const struct yaml_value *v = NULL; (v = doubts_next(value, v));) {
		if (!doubts_is_known(scope, v->text))
			doubts_add(out, !doubts_has_name(was, v->text),
				   "the gallery %s does not exist", v->text);
	}
}

void doubts_of_value(const struct doubts_scope *scope, const struct policy_doubt *rule,
		     const struct policy_purpose *purpose, const struct yaml_value *value,
		     const struct yaml_value *was, struct doubts *out)
{
	if (rule->part) {
		value = value ? yaml_find(value, rule->part) : NULL;
		was = was ? yaml_find(was, rule->part) : NULL;
	}
	if (!value)
		return;
	if (rule->test == POLICY_DOUBT_RATE)
		doubts_of_rate(rule->limit, value, was, out);
	else if (rule->test == POLICY_DOUBT_TIME)
		doubts_of_time(rule->limit, value, was, out);
	else if (rule->test == POLICY_DOUBT_REPLACED)
		doubts_of_replacing(value, was, NULL, out);
	else if (rule->test == POLICY_DOUBT_GALLERY)
		doubts_of_galleries(scope, purpose, value, was, out);
}

/* Returns whether a gallery that exists has no rules, although a purpose names it. */
static bool doubts_lacks_rules(const struct doubts_scope *scope)
{
	const struct policy *policy = scope->policy;

	for (size_t i = 0; policy->n_mentions > policy->n_galleries && i < policy->n_mentions;
	     i++) {
		const char *name = policy->mentions[i].name;

		if (!policy->mentions[i].rules && !policy_gallery_rules(policy, name)->name &&
		    doubts_exists(scope, name))
			return true;
	}
	return false;
}

struct doubts doubts_of_rules(const struct doubts_scope *scope, const char *gallery)
{
	const bool is_named = doubts_count_mentions(scope->policy, gallery);
	const bool has_rules = policy_gallery_rules(scope->policy, gallery)->name;
	struct doubts doubts = {0};

	if (!has_rules && is_named && doubts_exists(scope, gallery))
		doubts_add(&doubts, true, "purposes still use this gallery");
	if (has_rules && !is_named && !doubts_exists(scope, gallery) && doubts_lacks_rules(scope))
		doubts_add(&doubts,
			   scope->former && !policy_gallery_rules(scope->former, gallery)->name,
			   "it does not exist and no purpose names it, while another gallery has "
			   "no rules");
	return doubts;
}

/* Returns whether a new purpose gives one of the lost one's classes the same operations. */
static bool doubts_is_renamed(const struct doubts_scope *scope, const struct policy_purpose *lost)
{
	for (size_t i = 0; i < scope->policy->n_purposes; i++) {
		const struct policy_purpose *p = &scope->policy->purposes[i];

		if (policy_find(scope->former, p->name) || lost->operations & ~p->operations)
			continue;
		for (size_t j = 0; j < lost->n_classes; j++) {
			if (policy_lists(p->classes, p->n_classes, lost->classes[j]))
				return true;
		}
	}
	return false;
}

/* If the estate keeps several gates in service, removing their purpose is not aimed at a thief. */
struct doubts doubts_of_lost_purpose(const struct doubts_scope *scope,
				     const struct policy_purpose *lost)
{
	const bool serves_travellers = !lost->rehearsal && lost->priority != BATCH_BULK;
	struct doubts doubts = {0};

	if (doubts_is_renamed(scope, lost) ||
	    (serves_travellers && estate_count_users(scope->policy, lost).serving > 1))
		doubts_add(&doubts, true, "every call that names it is refused");
	return doubts;
}

bool doubts_has_post(const struct policy *policy, const struct estate_group *group)
{
	return estate_count_post(policy, group->site, group->class);
}

struct doubts doubts_of_lost_group(const struct doubts_scope *scope,
				   const struct estate_group *lost,
				   const struct estate_group *const *added)
{
	struct doubts doubts = {0};

	if (doubts_has_post(scope->policy, lost) || !estate_serves(scope->former, lost))
		return doubts;
	for (; !doubts.is_new && *added; added++) {
		const struct estate_group *g = *added;

		if (g->count == lost->count &&
		    (!strcmp(g->site, lost->site) || !strcmp(g->class, lost->class)))
			doubts_add(&doubts, true,
				   "another name replaces it, so these certificates are refused");
	}
	return doubts;
}
