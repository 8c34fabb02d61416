#include "galleries.h"

#include <string.h>

#include "base/names.h"
#include "option.h"

#define RULES_USAGE                                                                                \
	"a gallery may have pattern, case (upper or lower) and ignore, as in {case: upper}, "      \
	"and standing, erase_rank, reserve_ids, findings_about, target_fmr, faces_differ, "        \
	"duplicate_check, retention, supersede, new_documents and wrong_pictures"

static const char *const rules_cases[] = {"as written", "upper", "lower"};

static const struct yaml_value *rules_of(const struct policy *policy)
{
	static const struct yaml_value none = {.kind = YAML_MAP};

	return yaml_find(yaml_tree_root(policy->tree), "galleries") ?: &none;
}

/* Returns NULL, or a sentence about what is wrong. *at is then the value that it is about. */
static const char *rules_read(const struct yaml_value *map, const struct yaml_value **at,
			      struct id_rule *out)
{
	const char *pattern = "", *ignored = "";
	unsigned letter_case = ID_RULE_AS_WRITTEN;

	if (map->kind != YAML_MAP)
		return RULES_USAGE;
	for (const struct yaml_value *v = map->first; v; v = v->next) {
		*at = v;
		if (!v->text)
			return RULES_USAGE;
		if (!strcmp(v->key, "pattern"))
			pattern = v->text;
		else if (!strcmp(v->key, "ignore"))
			ignored = v->text;
		else if (!strcmp(v->key, "case") && !strcmp(v->text, rules_cases[ID_RULE_UPPER]))
			letter_case = ID_RULE_UPPER;
		else if (!strcmp(v->key, "case") && !strcmp(v->text, rules_cases[ID_RULE_LOWER]))
			letter_case = ID_RULE_LOWER;
		else if (!policy_is_admission_key(v->key))
			return RULES_USAGE;
	}
	*at = yaml_find(map, id_rule_init(out, "", letter_case, ignored) ? "ignore" : "pattern")
		      ?: map;
	return id_rule_init(out, pattern, letter_case, ignored);
}

int policy_check_galleries(const struct policy *policy, char *message)
{
	const struct yaml_value *map = rules_of(policy);
	struct id_rule rule;
	int error = 0;

	if (map->kind != YAML_MAP)
		return policy_fail(
			policy, map, message,
			"galleries needs a rule for each name, as in {staff: {case: upper}}");
	for (const struct yaml_value *v = map->first; v; v = v->next) {
		const struct yaml_value *at = v;
		const char *fault = name_is_of_gallery(v->key) ? rules_read(v, &at, &rule)
							       : NAME_OF_GALLERY_RULE;

		if (fault)
			error = policy_fail(policy, at, message, "gallery \"%.64s\": %s", v->key,
					    fault);
	}
	return error;
}

static struct id_rule rules_find(const struct policy *policy, const char *name)
{
	const struct yaml_value *map = yaml_find(rules_of(policy), name), *at;
	struct id_rule rule = {0};

	return map && !rules_read(map, &at, &rule) ? rule : (struct id_rule){0};
}

/* Keeps the first name that sorts behind `after`. */
static void rules_consider(const char *name, const char *after, const char **first)
{
	if (name && name_is_of_gallery(name) && strcmp(name, after) > 0 &&
	    (!*first || strcmp(name, *first) < 0))
		*first = name;
}

bool policy_next_gallery(const struct policy *policy, struct policy_gallery *gallery)
{
	const char *after = gallery->name ?: "", *next = NULL;

	for (const struct yaml_value *v = rules_of(policy)->first; v; v = v->next)
		rules_consider(v->key, after, &next);
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *purpose = &policy->purposes[i];

		/* A rehearsal reads no gallery. */
		for (size_t j = 0; !purpose->rehearsal && j < purpose->n_galleries; j++)
			rules_consider(purpose->galleries[j], after, &next);
		rules_consider(purpose->morphs.gallery, after, &next);
	}
	if (next)
		*gallery = (struct policy_gallery){next, rules_find(policy, next)};
	return next;
}

void policy_compare_galleries(const struct policy *from, const struct policy *to, FILE *out)
{
	struct policy_gallery gallery = {0};

	while (policy_next_gallery(to, &gallery)) {
		const struct id_rule before = rules_find(from, gallery.name), *rule = &gallery.rule;

		if (memcmp(&before, rule, sizeof(before)) != 0)
			fprintf(out,
				"gallery %s, if it is created: pattern '%s', case %s, ignored "
				"'%s'\n",
				gallery.name, rule->pattern, rules_cases[rule->letter_case],
				rule->ignored);
	}
	policy_compare_admission(from, to, out);
}
