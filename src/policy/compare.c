/* The review: a line for each setting that is doubtful or whose effect changes, defaults too. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/memstream.h"
#include "base/utc.h"
#include "doubts.h"
#include "words.h"

enum compare_gravity {
	COMPARE_NEW_DOUBT,
	COMPARE_DOUBT,
	COMPARE_GRAVE,
	COMPARE_PLAIN,
	COMPARE_GRAVITIES
};

struct comparing {
	struct doubts_scope scope;
	FILE *lines[COMPARE_GRAVITIES];
	struct policy_review *review;
};

/* A purpose or a gallery in both policies. A map is NULL if that policy lacks it. */
struct compared {
	const char *name;
	bool is_gallery;
	const struct policy_purpose *now, *before;
	const struct yaml_value *map, *former_map;
};

/* Begins a line among those of its gravity. */
static FILE *compare_begin(struct comparing *c, const struct doubts *doubts, bool is_grave)
{
	const bool is_new = doubts->is_new && c->scope.former;
	FILE *out = c->lines[is_new ? COMPARE_NEW_DOUBT : COMPARE_DOUBT];

	if (!*doubts->why)
		return c->lines[is_grave ? COMPARE_GRAVE : COMPARE_PLAIN];
	c->review->doubts++;
	c->review->new_doubts += is_new;
	fputs(is_new ? "newly doubtful: " : "doubtful: ", out);
	return out;
}

static const struct yaml_value *compare_find(const struct yaml_value *map, const char *key)
{
	return map ? yaml_find(map, key) : NULL;
}

static const struct yaml_value *compare_section(const struct policy *policy, const char *key)
{
	return policy ? yaml_find(yaml_tree_root(policy->tree), key) : NULL;
}

/* before is NULL unless the line has to show a former value. */
static void compare_put_option(struct comparing *c, const struct compared *of,
			       const struct policy_option *o, const struct doubts *doubts,
			       const char *now, const char *before)
{
	const bool is_grave = o->is_grave && before;
	FILE *out = compare_begin(c, doubts, is_grave);

	fprintf(out, "%s%s: %s ", of->is_gallery ? "gallery " : "", of->name, o->words);
	words_put_value(o, now, out);
	if (before) {
		fputs(", was ", out);
		words_put_value(o, before, out);
	}
	fputs(doubts->why, out);
	if (!of->is_gallery && (is_grave || *doubts->why))
		words_put_users(c->scope.policy, before ? of->before : of->now, out);
	fputc('\n', out);
}

static int compare_option(struct comparing *c, const struct compared *of,
			  const struct policy_option *o)
{
	struct doubts doubts = {0};
	char *now, *before;
	bool differs;
	int error;

	for (size_t i = 0; i < POLICY_MAX_DOUBTS && o->doubts[i].test; i++)
		doubts_of_value(&c->scope, &o->doubts[i], of->now, compare_find(of->map, o->key),
				compare_find(of->former_map, o->key), &doubts);
	if (!o->words || (!c->scope.former && !*doubts.why))
		return 0;
	now = words_of_option(o, of->now);
	before = words_of_option(o, of->before);
	error = now && before ? 0 : BM_ENOMEM;
	differs = !error && strcmp(now, before) != 0;
	if (differs || (!error && *doubts.why))
		compare_put_option(c, of, o, &doubts, now,
				   differs && (of->former_map || of->is_gallery) ? before : NULL);
	free(now);
	free(before);
	return error;
}

static int compare_options(struct comparing *c, const struct compared *of)
{
	const struct policy_option *o = of->is_gallery ? policy_gallery_options : policy_options;
	int error = 0;

	for (; !error && o->key; o++)
		error = compare_option(c, of, o);
	return error;
}

static const struct yaml_value *compare_find_purpose(const struct policy *policy, const char *name)
{
	const struct yaml_value *list = compare_section(policy, "purposes");
	const struct yaml_value *map = list ? list->first : NULL;

	while (map && strcmp(yaml_find_text(map, "name"), name) != 0)
		map = map->next;
	return map;
}

static int compare_purpose(struct comparing *c, const struct policy_purpose *now)
{
	const struct policy *former = c->scope.former;
	const struct policy_purpose *before = former ? policy_find(former, now->name) : now;
	const struct compared of = {.name = now->name,
				    .now = now,
				    .before = before ?: &policy_purpose_default,
				    .map = compare_find_purpose(c->scope.policy, now->name),
				    .former_map = compare_find_purpose(former, now->name)};

	if (!before)
		fprintf(c->lines[COMPARE_GRAVE], "%s: added\n", now->name);
	return compare_options(c, &of);
}

static void compare_lost_purpose(struct comparing *c, const struct policy_purpose *lost)
{
	const struct doubts doubts = doubts_of_lost_purpose(&c->scope, lost);
	FILE *out = compare_begin(c, &doubts, true);

	fprintf(out, "%s: removed%s", lost->name, doubts.why);
	words_put_users(c->scope.policy, lost, out);
	fputc('\n', out);
}

static int compare_purposes(struct comparing *c)
{
	const struct policy *policy = c->scope.policy, *former = c->scope.former;
	int error = 0;

	for (size_t i = 0; former && i < former->n_purposes; i++) {
		if (!policy_find(policy, former->purposes[i].name))
			compare_lost_purpose(c, &former->purposes[i]);
	}
	for (size_t i = 0; !error && i < policy->n_purposes; i++)
		error = compare_purpose(c, &policy->purposes[i]);
	return error;
}

static int compare_gallery(struct comparing *c, const char *name)
{
	const struct policy *policy = c->scope.policy, *former = c->scope.former;
	const struct doubts doubts = doubts_of_rules(&c->scope, name);
	const struct compared of = {
		.name = name,
		.is_gallery = true,
		.now = &policy_gallery_rules(policy, name)->rules,
		.before = &policy_gallery_rules(former ?: policy, name)->rules,
		.map = compare_find(compare_section(policy, "galleries"), name),
		.former_map = compare_find(compare_section(former, "galleries"), name)};

	if (*doubts.why)
		fprintf(compare_begin(c, &doubts, true), "gallery %s: %s%s\n", name,
			of.map ? "its rules have no effect" : "loses all its rules", doubts.why);
	return compare_options(c, &of);
}

static int compare_galleries(struct comparing *c)
{
	const struct policy *policy = c->scope.policy, *former = c->scope.former;
	int error = 0;

	for (size_t i = 0; !error && former && i < former->n_galleries; i++) {
		if (!policy_gallery_rules(policy, former->galleries[i].name)->name)
			error = compare_gallery(c, former->galleries[i].name);
	}
	for (size_t i = 0; !error && i < policy->n_galleries; i++)
		error = compare_gallery(c, policy->galleries[i].name);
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

static void compare_put_group(struct comparing *c, const struct estate_group *g, const char *what,
			      struct doubts doubts)
{
	FILE *out = compare_begin(c, &doubts, true);

	fprintf(out, "estate: %s %s %s %" PRIu64 " to %" PRIu64, what, g->site, g->class, g->first,
		g->first + g->count - 1);
	if (*g->supplier)
		fprintf(out, ", supplier %s", g->supplier);
	if (*g->camera)
		fprintf(out, ", camera %s", g->camera);
	if (g->any_site)
		fputs(", at any site", out);
	if (g->judges_liveness)
		fputs(", judges liveness", out);
	if (g->region.right > 0)
		fprintf(out, ", region %g to %g across and %g to %g down", (double)g->region.left,
			(double)g->region.right, (double)g->region.top, (double)g->region.bottom);
	compare_put_day("from", g->from_ms, out);
	compare_put_day("until", g->until_ms, out);
	for (size_t j = 0; j < g->n_retired; j++)
		fprintf(out, "%s%" PRIu64, j ? " " : ", retired ", g->retired[j]);
	fprintf(out, "%s\n", doubts.why);
}

static void compare_estates(struct comparing *c, const struct policy *from, const struct policy *to)
{
	if (!from->n_groups != !to->n_groups)
		fprintf(c->lines[COMPARE_GRAVE], "estate: %s\n",
			to->n_groups ? "only listed endpoints are accepted"
				     : "every endpoint of the deployment is accepted");
	for (size_t i = 0; i < from->n_groups; i++) {
		if (!compare_has_group(to, &from->groups[i]))
			compare_put_group(c, &from->groups[i], "removed",
					  doubts_of_lost_group(&c->scope, &from->groups[i]));
	}
	for (size_t i = 0; i < to->n_groups; i++) {
		if (!compare_has_group(from, &to->groups[i]))
			compare_put_group(c, &to->groups[i], "added", (struct doubts){0});
	}
}

static void compare_audit_ages(struct comparing *c)
{
	static const struct policy_doubt rule = {.test = POLICY_DOUBT_TIME, .limit = CLOCK_DAY_MS};
	const struct policy *policy = c->scope.policy, *former = c->scope.former;
	const struct yaml_value *now = compare_section(policy, "keep_audit");
	const struct yaml_value *before = compare_section(former, "keep_audit");
	const bool differs = former && former->keep_audit_ms != policy->keep_audit_ms;
	struct doubts doubts = {0};
	FILE *out;

	doubts_of_value(&c->scope, &rule, NULL, now, before, &doubts);
	if (!differs && !*doubts.why)
		return;
	out = compare_begin(c, &doubts, true);
	fputs("keep_audit ", out);
	words_put_times(now ? now->text : "not stated", out);
	if (differs) {
		fputs(", was ", out);
		words_put_times(before ? before->text : "not stated", out);
	}
	fprintf(out, "%s\n", doubts.why);
}

static void compare_names(struct comparing *c, const struct policy *from, const struct policy *to)
{
	static const struct doubts doubts = {"; the former one's certificates are refused", true};

	if (strcmp(from->version, to->version) != 0)
		fprintf(c->lines[COMPARE_PLAIN], "version %s, was %s\n", to->version,
			from->version);
	if (strcmp(from->deployment, to->deployment) != 0)
		fprintf(compare_begin(c, &doubts, true), "deployment %s, was %s%s\n",
			to->deployment, from->deployment, doubts.why);
}

/* These hold no reload up, because a wrong number may be beside that of a stolen endpoint. */
static void compare_impossible(struct comparing *c)
{
	static const struct doubts doubts = {"; this has no effect", false};
	char message[POLICY_MESSAGE_LEN], *rest = message;

	if (!policy_check_possible(c->scope.policy, message))
		return;
	for (const char *line; (line = strsep(&rest, "\n"));)
		fprintf(compare_begin(c, &doubts, true), "%s%s\n", line + strspn(line, " "),
			doubts.why);
}

static int compare_all(struct comparing *c)
{
	const struct policy *policy = c->scope.policy, *former = c->scope.former;
	int error;

	if (former)
		compare_names(c, former, policy);
	error = compare_purposes(c) ?: compare_galleries(c);
	compare_audit_ages(c);
	compare_impossible(c);
	if (former) {
		compare_estates(c, former, policy);
		ranks_compare(former, policy, c->lines[COMPARE_GRAVE]);
		hours_compare(&former->opening, &policy->opening, c->lines[COMPARE_PLAIN]);
	}
	return error;
}

int policy_review(const struct policy *policy, const struct policy *former,
		  const struct policy_facts *facts, struct policy_review *out)
{
	struct comparing c = {.scope = {policy, former, facts}, .review = out};
	char *texts[COMPARE_GRAVITIES] = {0};
	size_t lens[COMPARE_GRAVITIES], n = 0;
	int error;

	*out = (struct policy_review){0};
	while (n < COMPARE_GRAVITIES && (c.lines[n] = memstream_open(&texts[n], &lens[n])))
		n++;
	error = n < COMPARE_GRAVITIES ? BM_ENOMEM : compare_all(&c);
	for (size_t i = 0; i < n; i++) {
		if (fclose(c.lines[i]))
			error = BM_ENOMEM;
	}
	if (!error &&
	    asprintf(&out->text, "%s%s%s%s", texts[COMPARE_NEW_DOUBT], texts[COMPARE_DOUBT],
		     texts[COMPARE_GRAVE], texts[COMPARE_PLAIN]) < 0)
		error = BM_ENOMEM;
	for (size_t i = 0; i < n; i++)
		free(texts[i]);
	if (error)
		*out = (struct policy_review){0};
	return error;
}
