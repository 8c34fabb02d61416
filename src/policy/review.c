#include "review.h"

#include <inttypes.h>
#include <stdarg.h>

#include "base/log.h"
#include "base/names.h"
#include "findings.h"
#include "option.h"

#define REVIEW_DOUBT_REMEDY "correct it, unless you mean it (docs/policy.md#change-a-policy)"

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

void findings_add(struct findings *to, const char *format, ...)
{
	va_list arguments;

	fputs(to->prefix, to->out);
	va_start(arguments, format);
	vfprintf(to->out, format, arguments);
	va_end(arguments);
	fputc('\n', to->out);
	to->n++;
}

const char *policy_review_line(const char **at, char out[POLICY_LINE_LEN])
{
	const size_t len = strcspn(*at, "\n");

	snprintf(out, POLICY_LINE_LEN, "%.*s", (int)len, *at);
	*at += len + ((*at)[len] == '\n');
	return out;
}

static size_t review_count_findings(const struct policy_review *review)
{
	return review->doubts + review->obstacles + review->warnings;
}

bool policy_review_finding(const struct policy_review *review, size_t index,
			   struct policy_finding *out)
{
	const char *at = review->text, *found, *remedy;
	char line[POLICY_LINE_LEN];

	if (index >= review_count_findings(review))
		return false;
	for (size_t i = 0; i <= index; i++)
		policy_review_line(&at, line);
	if (index < review->doubts) {
		*out = (struct policy_finding){POLICY_FINDING_DOUBT, .remedy = REVIEW_DOUBT_REMEDY};
		snprintf(out->found, sizeof(out->found), "%s", line);
		return true;
	}
	out->kind = index < review->doubts + review->obstacles ? POLICY_FINDING_OBSTACLE
							       : POLICY_FINDING_WARNING;
	found = line + (out->kind == POLICY_FINDING_OBSTACLE ? strlen(FINDINGS_OBSTACLE)
							     : strlen(FINDINGS_WARNING));
	/* Very long names can push the remedy out of the line. */
	remedy = strstr(found, FINDINGS_REMEDY);
	snprintf(out->found, sizeof(out->found), "%.*s",
		 (int)(remedy ? (size_t)(remedy - found) : strlen(found)), found);
	snprintf(out->remedy, sizeof(out->remedy), "%s",
		 remedy ? remedy + strlen(FINDINGS_REMEDY) : "");
	return true;
}

void policy_log_doubts(const struct policy_review *review)
{
	const char *at = review->text;
	char line[POLICY_LINE_LEN];

	for (size_t i = 0; i < review_count_findings(review); i++) {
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
