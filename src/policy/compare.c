/* What one policy changes of another, in words: every option that has an effect, defaults too. */
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "loaded.h"

enum setting_kind {
	SETTING_TEXT,
	SETTING_NAMES, /* their number is behind the list */
	SETTING_RATE,
	SETTING_COUNT,
	SETTING_SIZE,
	SETTING_TIME,
	SETTING_FLAG,
	SETTING_OWN, /* has a function */
};

struct setting {
	const char *key; /* of the option */
	const char *words;
	enum setting_kind kind;
	size_t at;
	const char *unset; /* what an empty or zero value means */
	void (*put)(const struct policy_purpose *purpose, FILE *out);
};

static void compare_put_ms(uint64_t ms, FILE *out)
{
	static const struct {
		uint64_t ms;
		const char *unit;
	} units[] = {{86400000, "d"}, {3600000, "h"}, {60000, "m"}, {1000, "s"}, {1, "ms"}};
	size_t i = 0;

	while (ms % units[i].ms)
		i++;
	fprintf(out, "%" PRIu64 "%s", ms / units[i].ms, units[i].unit);
}

static void compare_put_set(uint32_t operations, FILE *out)
{
	const char *separator = "";

	for (int i = 0; i < POLICY_OPERATIONS; i++) {
		if (!(operations >> i & 1))
			continue;
		fprintf(out, "%s%s", separator, policy_operation_name((enum policy_operation)i));
		separator = ", ";
	}
}

static void compare_put_operations(const struct policy_purpose *purpose, FILE *out)
{
	compare_put_set(purpose->operations, out);
}

static void compare_put_priority(const struct policy_purpose *purpose, FILE *out)
{
	fputs(policy_priority_names[purpose->priority], out);
}

static void compare_put_references(const struct policy_purpose *purpose, FILE *out)
{
	fputs(purpose->fuse_references ? "fused" : "best", out);
}

static void compare_put_attempts(const struct policy_purpose *purpose, FILE *out)
{
	if (!purpose->attempts.limit) {
		fputs("no limit", out);
		return;
	}
	fprintf(out, "%u in ", purpose->attempts.limit);
	compare_put_ms(purpose->attempts.window_ms, out);
	if (!purpose->attempts.operations)
		return;
	fputs(" by ", out);
	compare_put_set(purpose->attempts.operations, out);
}

static void compare_put_search(const struct policy_purpose *purpose, FILE *out)
{
	fputs(purpose->fast_search ? "fast" : "certified", out);
}

static void compare_put_pad(const struct policy_purpose *purpose, FILE *out)
{
	fputs(policy_pad_names[purpose->pad], out);
}

static void compare_put_quality(const struct policy_purpose *purpose, FILE *out)
{
	const char *separator = "";

	for (int i = 0; i < QUALITY_COMPONENTS; i++) {
		if (!purpose->min_quality.value[i])
			continue;
		fprintf(out, "%s%s %u", separator,
			quality_component_name((enum quality_component)i),
			purpose->min_quality.value[i]);
		separator = ", ";
	}
	if (!*separator)
		fputs("none", out);
}

static void compare_put_calibration(const struct policy_purpose *purpose, FILE *out)
{
	fputs(policy_calibration_names[purpose->calibration], out);
}

static void compare_put_cases(const struct policy_purpose *purpose, FILE *out)
{
	const struct policy_cases *cases = &purpose->cases;
	const char *separator = "";

	for (int i = 0; i < POLICY_CASE_KINDS; i++) {
		if (!(cases->open >> i & 1))
			continue;
		fprintf(out, "%s%s", separator, policy_case_names[i]);
		separator = ", ";
	}
	if (!cases->open) {
		fputs("none", out);
		return;
	}
	fputs(" within ", out);
	compare_put_ms(cases->within_ms, out);
	fputs(", kept ", out);
	compare_put_ms(cases->keep_ms, out);
	if (cases->min_rank)
		fprintf(out, ", least rank %u", cases->min_rank);
	if (cases->keep_image)
		fputs(", with pictures", out);
}

#define AT(field) offsetof(struct policy_purpose, field)
#define OWN(key, words, put)                                                                       \
	{                                                                                          \
		key, words, SETTING_OWN, 0, NULL, put                                              \
	}
#define FLAG(key, words, field)                                                                    \
	{                                                                                          \
		key, words, SETTING_FLAG, AT(field), "no", NULL                                    \
	}
#define COUNT(key, words, field)                                                                   \
	{                                                                                          \
		key, words, SETTING_COUNT, AT(field), "none", NULL                                 \
	}
#define RATE(key, words, field)                                                                    \
	{                                                                                          \
		key, words, SETTING_RATE, AT(field), "none", NULL                                  \
	}

/* The names of classes and the like have their number right behind them. */
#define NAMES(key, words, field, unset)                                                            \
	{                                                                                          \
		key, words, SETTING_NAMES, AT(field), unset, NULL                                  \
	}

static const struct setting settings[] = {
	{"legal_basis", "legal basis", SETTING_TEXT, AT(legal_basis), "none", NULL},
	NAMES("classes", "endpoint classes", classes, "none"),
	NAMES("suppliers", "suppliers", suppliers, "all"),
	OWN("operations", "operations", compare_put_operations),
	NAMES("galleries", "galleries", galleries, "none"),
	RATE("target_fmr", "FMR", target_fmr),
	RATE("refer_fmr", "FMR for REFER", refer_fmr),
	RATE("target_fpir", "FPIR", target_fpir),
	{"gallery_size", "gallery size", SETTING_SIZE, AT(gallery_size), "none", NULL},
	OWN("calibration", "calibration", compare_put_calibration),
	COUNT("max_candidates", "most candidates", max_candidates),
	COUNT("max_frames", "most frames", max_frames),
	COUNT("max_references", "most references", max_references),
	OWN("references", "references compared", compare_put_references),
	NAMES("reference_types", "reference types", reference_types, "all"),
	OWN("attempts", "attempts", compare_put_attempts),
	{"retention", "retention", SETTING_TIME, AT(retention_ms), "for ever", NULL},
	FLAG("supersede", "replaces former encounters", supersede),
	FLAG("keep_image", "stores pictures", keep_image),
	OWN("search", "search", compare_put_search),
	FLAG("raw_scores", "exact scores", raw_scores),
	OWN("pad", "attack detection", compare_put_pad),
	RATE("pad_threshold", "least liveness", pad_threshold),
	OWN("min_quality", "least quality", compare_put_quality),
	FLAG("one_face", "one face alone", one_face),
	OWN("cases", "cases", compare_put_cases),
	FLAG("portrait", "passport portraits alone", portrait),
	FLAG("count_groups", "counts groups of people", count_groups),
	OWN("priority", "priority", compare_put_priority),
};

#define SETTINGS (sizeof(settings) / sizeof(settings[0]))

/* read_names fills both, one behind the other. */
#define BEHIND(list, n)                                                                            \
	_Static_assert(AT(n) == AT(list) + sizeof(void *), "the number is behind the list")
BEHIND(classes, n_classes);
BEHIND(suppliers, n_suppliers);
BEHIND(galleries, n_galleries);
BEHIND(reference_types, n_reference_types);

static void compare_put_names(const void *at, const char *unset, FILE *out)
{
	const char *const *names;
	size_t n;

	memcpy(&names, at, sizeof(names));
	memcpy(&n, (const char *)at + sizeof(names), sizeof(n));
	for (size_t i = 0; i < n; i++)
		fprintf(out, "%s%s", i ? ", " : "", names[i]);
	if (!n)
		fputs(unset, out);
}

/* On its own line: nobody may add lines of his own to what others read. */
static void compare_put_text(const char *text, FILE *out)
{
	for (; *text; text++)
		fputc((unsigned char)*text < ' ' ? ' ' : *text, out);
}

static void compare_put(const struct setting *setting, const struct policy_purpose *purpose,
			FILE *out)
{
	const void *at = (const char *)purpose + setting->at;

	if (setting->kind == SETTING_OWN)
		setting->put(purpose, out);
	else if (setting->kind == SETTING_NAMES)
		compare_put_names(at, setting->unset, out);
	else if (setting->kind == SETTING_RATE && *(const double *)at > 0)
		fprintf(out, "%.12g", *(const double *)at);
	else if (setting->kind == SETTING_COUNT && *(const unsigned *)at)
		fprintf(out, "%u", *(const unsigned *)at);
	else if (setting->kind == SETTING_SIZE && *(const uint64_t *)at)
		fprintf(out, "%" PRIu64, *(const uint64_t *)at);
	else if (setting->kind == SETTING_TIME && *(const uint64_t *)at)
		compare_put_ms(*(const uint64_t *)at, out);
	else if (setting->kind == SETTING_FLAG && *(const bool *)at)
		fputs("yes", out);
	else if (setting->kind == SETTING_TEXT && *(const char *const *)at)
		compare_put_text(*(const char *const *)at, out);
	else
		fputs(setting->unset, out);
}

/* A setting as text, to be freed; NULL when memory is out. */
static char *compare_text(const struct setting *setting, const struct policy_purpose *purpose)
{
	char *text = NULL;
	size_t len;
	FILE *out = open_memstream(&text, &len);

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

	for (size_t i = 0; !error && i < SETTINGS; i++) {
		char *before = compare_text(&settings[i], from);
		char *after = compare_text(&settings[i], to);

		if (!before || !after)
			error = BM_ENOMEM;
		else if (strcmp(before, after) != 0)
			fprintf(out, "%s: %s %s -> %s\n", to->name, settings[i].words, before,
				after);
		free(before);
		free(after);
	}
	return error;
}

static int compare_purposes(const struct policy *from, const struct policy *to, FILE *out)
{
	static const struct policy_purpose none = POLICY_PURPOSE_DEFAULT;
	int error = 0;

	for (size_t i = 0; !error && i < to->n_purposes; i++) {
		const struct policy_purpose *purpose = &to->purposes[i];
		const struct policy_purpose *former = policy_find(from, purpose->name);

		if (!former)
			fprintf(out, "%s: added\n", purpose->name);
		error = compare_purpose(former ? former : &none, purpose, out);
	}
	for (size_t i = 0; !error && i < from->n_purposes; i++) {
		if (!policy_find(to, from->purposes[i].name))
			fprintf(out, "%s: removed\n", from->purposes[i].name);
	}
	return error;
}

static bool compare_has_group(const struct policy *policy, const struct estate_group *group)
{
	for (size_t i = 0; i < policy->n_groups; i++) {
		const struct estate_group *g = &policy->groups[i];

		if (!strcmp(g->site, group->site) && !strcmp(g->class, group->class) &&
		    !strcmp(g->supplier, group->supplier) && g->first == group->first &&
		    g->count == group->count && g->from_ms == group->from_ms &&
		    g->until_ms == group->until_ms && g->n_retired == group->n_retired &&
		    (!g->n_retired ||
		     !memcmp(g->retired, group->retired, g->n_retired * sizeof(*g->retired))))
			return true;
	}
	return false;
}

static void compare_put_day(const char *name, int64_t ms, FILE *out)
{
	const time_t at = (time_t)(ms / 1000);
	char day[16];
	struct tm utc;

	if (ms == INT64_MIN || ms == INT64_MAX || !gmtime_r(&at, &utc))
		return;
	strftime(day, sizeof(day), "%Y-%m-%d", &utc);
	fprintf(out, ", %s %s", name, day);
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
		compare_put_day("from", g->from_ms, out);
		compare_put_day("until", g->until_ms, out);
		for (size_t j = 0; j < g->n_retired; j++)
			fprintf(out, "%s%" PRIu64, j ? " " : ", retired ", g->retired[j]);
		fputc('\n', out);
	}
}

void policy_describe(const struct policy_purpose *purpose, FILE *out)
{
	for (size_t i = 0; i < SETTINGS; i++) {
		fprintf(out, "%s ", settings[i].words);
		compare_put(&settings[i], purpose, out);
		fputc('\n', out);
	}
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
	compare_groups(from, to, "removed", out);
	compare_groups(to, from, "added", out);
	return compare_purposes(from, to, out);
}
