/* The review: a line for each setting that is doubtful or whose effect changes, defaults too. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/memstream.h"
#include "compare_estate.h"
#include "doubts.h"
#include "findings.h"
#include "words.h"

enum compare_gravity {
	COMPARE_NEW_DOUBT,
	COMPARE_DOUBT,
	COMPARE_OBSTACLE,
	COMPARE_WARNING,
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
	fputs(is_new ? FINDINGS_NEW_DOUBT : FINDINGS_DOUBT, out);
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
	if (strcmp(o->words, o->key) != 0 && !strstr(doubts->why, o->key))
		fprintf(out, " (option %s)", o->key);
	fputs(doubts->why, out);
	if (!of->is_gallery && (is_grave || *doubts->why))
		words_put_users(c->scope.policy, of->now, out);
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
	/* A required option has no default from which a new purpose could differ. */
	if (!error && c->scope.former && !of->former_map && o->required_by == o->used_by &&
	    o->required_by)
		differs = compare_find(of->map, o->key);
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
	const struct compared of = {.name = name,
				    .is_gallery = true,
				    .now = &policy_gallery_rules(policy, name)->rules,
				    .before = &policy_gallery_rules(former ?: policy, name)->rules,
				    .map = policy_gallery_rules(policy, name)->map,
				    .former_map = former ? policy_gallery_rules(former, name)->map
							 : NULL};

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

static int compare_renamed_groups(struct comparing *c)
{
	const struct policy *policy = c->scope.policy;
	const struct estate_group **added = calloc(policy->n_groups + 1, sizeof(*added));

	if (!added)
		return BM_ENOMEM;
	for (size_t i = 0, n = 0; i < policy->n_groups; i++) {
		if (!doubts_has_post(c->scope.former, &policy->groups[i]))
			added[n++] = &policy->groups[i];
	}
	for (size_t i = 0; i < c->scope.former->n_groups; i++) {
		const struct estate_group *g = &c->scope.former->groups[i];
		const struct doubts doubts = doubts_of_lost_group(&c->scope, g, added);

		if (*doubts.why)
			fprintf(compare_begin(c, &doubts, true),
				"estate: %s %s is no longer listed%s\n", g->site, g->class,
				doubts.why);
	}
	free(added);
	return 0;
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

/* These are no doubts, which would raise an alert for a policy that may be meant as it is. */
static void compare_findings(struct comparing *c)
{
	const struct policy *policy = c->scope.policy;
	struct findings obstacles = {.prefix = FINDINGS_OBSTACLE,
				     .out = c->lines[COMPARE_OBSTACLE]};
	struct findings warnings = {.prefix = FINDINGS_WARNING, .out = c->lines[COMPARE_WARNING]};

	undecidable_review(policy, &obstacles);
	if (c->scope.former)
		compare_warnings(c->scope.former, policy, &warnings);
	gaps_review(policy, &warnings);
	guards_review(policy, &warnings);
	chores_review(policy, &warnings);
	c->review->obstacles = obstacles.n;
	c->review->warnings = warnings.n;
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
	compare_findings(c);
	if (former) {
		error = error ?: compare_renamed_groups(c);
		compare_estates(former, policy, c->lines[COMPARE_GRAVE]);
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
	    asprintf(&out->text, "%s%s%s%s%s%s", texts[COMPARE_NEW_DOUBT], texts[COMPARE_DOUBT],
		     texts[COMPARE_OBSTACLE], texts[COMPARE_WARNING], texts[COMPARE_GRAVE],
		     texts[COMPARE_PLAIN]) < 0)
		error = BM_ENOMEM;
	for (size_t i = 0; i < n; i++)
		free(texts[i]);
	if (error)
		*out = (struct policy_review){0};
	return error;
}
