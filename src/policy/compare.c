/* What one policy changes of another, in words: every option that has an effect, defaults too. */
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memstream.h"
#include "base/utc.h"
#include "galleries.h"
#include "option.h"

static void compare_put(const struct policy_option *o, const struct policy_purpose *p, FILE *out)
{
	if (!o->kind->put(o, p, out))
		fputs(o->unset, out);
}

/* A setting as text, to be freed; NULL when memory is out. */
static char *compare_text(const struct policy_option *setting, const struct policy_purpose *purpose)
{
	char *text = NULL;
	size_t len;
	FILE *out = memstream_open(&text, &len);

	if (!out)
		return NULL;
	compare_put(setting, purpose, out);
	if (!fclose(out))
		return text;
	free(text);
	return NULL;
}

static int compare_purpose(const struct policy_purpose *from, const struct policy_purpose *to,
			   FILE *out)
{
	int error = 0;

	for (const struct policy_option *o = policy_options; !error && o->key; o++) {
		char *before = compare_text(o, from);
		char *after = compare_text(o, to);

		if (!before || !after)
			error = BM_ENOMEM;
		else if (o->words && strcmp(before, after) != 0)
			fprintf(out, "%s: %s %s -> %s\n", to->name, o->words, before, after);
		free(before);
		free(after);
	}
	return error;
}

static int compare_purposes(const struct policy *from, const struct policy *to, FILE *out)
{
	int error = 0;

	for (size_t i = 0; !error && i < to->n_purposes; i++) {
		const struct policy_purpose *purpose = &to->purposes[i];
		const struct policy_purpose *former = policy_find(from, purpose->name);

		if (!former)
			fprintf(out, "%s: added\n", purpose->name);
		error = compare_purpose(former ? former : &policy_purpose_default, purpose, out);
	}
	for (size_t i = 0; !error && i < from->n_purposes; i++) {
		if (!policy_find(to, from->purposes[i].name))
			fprintf(out, "%s: removed\n", from->purposes[i].name);
	}
	return error;
}

static bool compare_is_same_region(const struct face_region *a, const struct face_region *b)
{
	return a->left == b->left && a->top == b->top && a->right == b->right &&
	       a->bottom == b->bottom;
}

static bool compare_has_group(const struct policy *policy, const struct estate_group *group)
{
	for (size_t i = 0; i < policy->n_groups; i++) {
		const struct estate_group *g = &policy->groups[i];

		if (!strcmp(g->site, group->site) && !strcmp(g->class, group->class) &&
		    !strcmp(g->supplier, group->supplier) && g->first == group->first &&
		    g->count == group->count && g->from_ms == group->from_ms &&
		    g->until_ms == group->until_ms && g->n_retired == group->n_retired &&
		    compare_is_same_region(&g->region, &group->region) &&
		    !strcmp(g->camera, group->camera) && g->any_site == group->any_site &&
		    g->judges_liveness == group->judges_liveness &&
		    (!g->n_retired ||
		     !memcmp(g->retired, group->retired, g->n_retired * sizeof(*g->retired))))
			return true;
	}
	return false;
}

static void compare_put_day(const char *name, int64_t ms, FILE *out)
{
	char day[UTC_SIZE];

	if (ms != INT64_MIN && ms != INT64_MAX)
		fprintf(out, ", %s %s", name, utc_format_day(ms / 1000, day));
}

static void compare_groups(const struct policy *policy, const struct policy *other,
			   const char *what, FILE *out)
{
	for (size_t i = 0; i < policy->n_groups; i++) {
		const struct estate_group *g = &policy->groups[i];

		if (compare_has_group(other, g))
			continue;
		fprintf(out, "estate: %s %s %s %" PRIu64 " to %" PRIu64, what, g->site, g->class,
			g->first, g->first + g->count - 1);
		if (*g->supplier)
			fprintf(out, ", supplier %s", g->supplier);
		if (*g->camera)
			fprintf(out, ", camera %s", g->camera);
		if (g->any_site)
			fputs(", at any site", out);
		if (g->judges_liveness)
			fputs(", judges liveness", out);
		if (g->region.right > 0)
			fprintf(out, ", region %g to %g across and %g to %g down",
				(double)g->region.left, (double)g->region.right,
				(double)g->region.top, (double)g->region.bottom);
		compare_put_day("from", g->from_ms, out);
		compare_put_day("until", g->until_ms, out);
		for (size_t j = 0; j < g->n_retired; j++)
			fprintf(out, "%s%" PRIu64, j ? " " : ", retired ", g->retired[j]);
		fputc('\n', out);
	}
}

static bool compare_is_default(const struct policy_option *o, const struct policy_purpose *purpose)
{
	return !memcmp((const char *)purpose + o->at, (const char *)&policy_purpose_default + o->at,
		       o->size);
}

void policy_describe(const struct policy_purpose *purpose, FILE *out)
{
	for (const struct policy_option *o = policy_options; o->key; o++) {
		if (!o->words || (o->is_quiet && compare_is_default(o, purpose)))
			continue;
		fprintf(out, "%s ", o->words);
		compare_put(o, purpose, out);
		fputc('\n', out);
	}
}

static void compare_put_audit_age(const struct policy *policy, FILE *out)
{
	if (policy_archives(policy))
		policy_put_ms(policy->keep_audit_ms, out);
	else
		fputs(policy->keep_audit_ms ? "for ever" : "not stated", out);
}

static void compare_audit_ages(const struct policy *from, const struct policy *to, FILE *out)
{
	if (from->keep_audit_ms == to->keep_audit_ms)
		return;
	fputs("keep_audit ", out);
	compare_put_audit_age(from, out);
	fputs(" -> ", out);
	compare_put_audit_age(to, out);
	fputc('\n', out);
}

int policy_compare(const struct policy *from, const struct policy *to, FILE *out)
{
	if (strcmp(from->version, to->version) != 0)
		fprintf(out, "version %s -> %s\n", from->version, to->version);
	if (strcmp(from->deployment, to->deployment) != 0)
		fprintf(out, "deployment %s -> %s\n", from->deployment, to->deployment);
	if (!from->n_groups != !to->n_groups)
		fprintf(out, "estate: %s\n",
			to->n_groups ? "only listed endpoints are accepted"
				     : "every endpoint of the deployment is accepted");
	compare_audit_ages(from, to, out);
	ranks_compare(from, to, out);
	hours_compare(&from->opening, &to->opening, out);
	compare_groups(from, to, "removed", out);
	compare_groups(to, from, "added", out);
	policy_compare_galleries(from, to, out);
	return compare_purposes(from, to, out);
}
