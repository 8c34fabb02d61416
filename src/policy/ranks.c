/* The policy's `ranks`: the number that each of the office's titles, roles or groups stands for. */
#include <string.h>
#include <strings.h>

#include "base/parse.h"
#include "loaded.h"

#define RANKS_STAFF "staff/"

static bool ranks_parse(const char *text, uint32_t *out)
{
	uint64_t rank;

	if (!text || parse_uint(text, 0, POLICY_MAX_RANK, &rank))
		return false;
	*out = (uint32_t)rank;
	return true;
}

int ranks_load(struct policy *policy, const struct yaml_value *map, char *message)
{
	uint32_t rank;
	int error = 0;

	if (map->kind != YAML_MAP)
		return policy_fail(policy, map, message,
				   "ranks needs titles with numbers, as in {Senior Officer: 3}");
	for (const struct yaml_value *v = map->first; v; v = v->next) {
		if (!ranks_parse(v->text, &rank))
			error = policy_fail(policy, v, message,
					    "ranks: \"%.64s\" needs a number from 0 to %d", v->key,
					    POLICY_MAX_RANK);
	}
	policy->ranks = map->first;
	return error;
}

bool policy_find_rank(const struct policy *policy, const char *title, uint32_t *out)
{
	for (const struct yaml_value *v = policy->ranks; v; v = v->next) {
		if (!strcmp(v->key, title))
			return ranks_parse(v->text, out);
	}
	return false;
}

bool policy_find_staff_rank(const struct policy *policy, const char *staff_id, uint32_t *out)
{
	const size_t len = strlen(RANKS_STAFF);

	for (const struct yaml_value *v = policy->ranks; v && *staff_id; v = v->next) {
		if (!strncmp(v->key, RANKS_STAFF, len) && !strcasecmp(v->key + len, staff_id))
			return ranks_parse(v->text, out);
	}
	return false;
}

bool policy_read_rank(const struct policy *policy, const char *title, uint32_t *out)
{
	return policy_find_rank(policy, title, out) || ranks_parse(title, out);
}

void ranks_compare(const struct policy *from, const struct policy *to, FILE *out)
{
	uint32_t before, after;

	for (const struct yaml_value *v = from->ranks; v; v = v->next) {
		if (!policy_find_rank(to, v->key, &after))
			fprintf(out, "ranks: %s removed\n", v->key);
	}
	for (const struct yaml_value *v = to->ranks; v; v = v->next) {
		if (!policy_find_rank(from, v->key, &before))
			fprintf(out, "ranks: %s added as %s\n", v->key, v->text);
		else if (ranks_parse(v->text, &after) && before != after)
			fprintf(out, "ranks: %s %u, was %u\n", v->key, after, before);
	}
}
