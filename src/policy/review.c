#include "review.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/names.h"
#include "option.h"

/* The first entry of a map's list; NULL for none. */
static const struct yaml_value *review_list(const struct yaml_value *map, const char *key)
{
	const struct yaml_value *list = yaml_find(map, key);

	return list && list->kind == YAML_LIST ? list->first : NULL;
}

/* The loader itself refuses a value that is no name at all. */
static int review_gallery(const struct policy *policy, const struct yaml_value *v, char *message)
{
	if (!v->text || policy_check_name(v->text, strlen(v->text), SIZE_MAX) ||
	    name_is_of_gallery(v->text))
		return 0;
	return policy_fail(policy, v, message, "\"%s\" is no gallery: " NAME_OF_GALLERY_RULE,
			   v->text);
}

static int review_retired(const struct policy *policy, const struct estate_group *group,
			  char *message)
{
	const uint64_t last = group->first + group->count - 1;

	for (size_t i = 0; i < group->n_retired; i++) {
		if (group->retired[i] < group->first || group->retired[i] > last)
			return policy_fail(policy, group->retired_at, message,
					   "retired: %" PRIu64 " is not among the numbers %" PRIu64
					   " to %" PRIu64 " of its group",
					   group->retired[i], group->first, last);
	}
	return 0;
}

int policy_review_further(const struct policy *policy, char *message)
{
	const struct yaml_value *root = yaml_tree_root(policy->tree);
	int error = 0;

	for (const struct yaml_value *p = review_list(root, "purposes"); p; p = p->next) {
		for (const struct yaml_value *v = review_list(p, "galleries"); v; v = v->next)
			error = policy_worse(error, review_gallery(policy, v, message));
	}
	for (size_t i = 0; i < policy->n_groups; i++)
		error = policy_worse(error, review_retired(policy, &policy->groups[i], message));
	return error;
}

int policy_check_possible(const struct policy *policy, char message[POLICY_MESSAGE_LEN])
{
	*message = '\0';
	return policy_review_further(policy, message);
}

static void review_log_guard(void *ctx, const char *found, const char *fix)
{
	(void)ctx;
	log_warning("guard_ignored", "message=%s hint=%s", found, fix);
}

void policy_warn(const struct policy *policy)
{
	const struct yaml_value *map = review_list(yaml_tree_root(policy->tree), "purposes");

	policy_review_guards(policy, &(struct policy_adviser){.say = review_log_guard});
	for (size_t i = 0; i < policy->n_purposes; i++, map = map->next) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (p->retention_ms && p->retention_ms < CLOCK_DAY_MS)
			log_warning("retention_short", "purpose=%s hint=%s", p->name,
				    "references are erased within a day; m is minutes, not months");
		if (p->without_neighbours && !yaml_find(map, "neighbours"))
			log_warning("neighbours_off", "purpose=%s hint=%s", p->name,
				    "`calibration: pack` switches the correction by neighbours "
				    "off, so strangers may match far above the target; add "
				    "`neighbours: on`, or `neighbours: off` if you mean it");
	}
}

const char *policy_review_line(const char **at, char out[POLICY_LINE_LEN])
{
	const size_t len = strcspn(*at, "\n");

	snprintf(out, POLICY_LINE_LEN, "%.*s", (int)len, *at);
	*at += len + ((*at)[len] == '\n');
	return out;
}

void policy_log_doubts(const struct policy_review *review)
{
	const char *at = review->text;
	char line[POLICY_LINE_LEN];

	for (size_t i = 0; i < review->doubts + review->warnings; i++) {
		policy_review_line(&at, line);
		if (i < review->doubts)
			log_warning("policy_doubtful", "message=%s", line);
		else
			log_warning("policy_warning", "message=%s", line);
	}
}

void policy_log_refusal(const char *message)
{
	char line[2 * YAML_MESSAGE_LEN];

	for (const char *at = message; at; at = strchr(at, '\n')) {
		at += strspn(at, POLICY_NEXT_FAULT);
		snprintf(line, sizeof(line), "%.*s", (int)strcspn(at, "\n"), at);
		if (at == message)
			log_error("policy_refused", "message=%s", line);
		else
			log_error("policy_fault", "message=%s", line);
	}
}
