/* The keys that a policy may have, and values that work for them. */
#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/text/spelling.h"
#include "mend.h"

#define EXAMPLES_COUNT (sizeof(examples) / sizeof(examples[0]))

/* The options of a purpose have their examples in purpose.yaml. */
static const struct policy_example examples[] = {
	{"", "version", "first", true},
	{"", "deployment", "example", true},
	{"", "purposes",
	 "[{name: office, legal_basis: operation, classes: [admin], operations: [admin], "
	 "galleries: [\"*\"]}]",
	 true},
	{"", "galleries", NULL, false},
	{"", "ranks", "{Senior Officer: 3}", false},
	{"", "estate", "[{site: office, class: admin, count: 1}]", false},
	{"", "opening", NULL, false},
	{"attempts", "limit", "5", true},
	{"attempts", "window", "10m", true},
	{"attempts", "operations", "[verify]", false},
	{"cases", "open", "[refer]", true},
	{"cases", "keep", "30d", true},
	{"cases", "within", "10m", false},
	{"cases", "refer_for", "7d", false},
	{"cases", "min_rank", "1", false},
	{"cases", "keep_image", "portrait", false},
	{"cases", "second_officer", "[duplicate]", false},
	{"morphs", "gallery", "people", true},
	{"morphs", "bpcer", "0.01", true},
	{"morphs", "gallery_size", NULL, false},
	{"pad_thresholds", "threshold", "0.5", true},
	{"pad_thresholds", "class", NULL, false},
	{"pad_thresholds", "supplier", NULL, false},
	{"gallery", "pattern", "\"[A-Za-z0-9]+\"", false},
	{"gallery", "case", "upper", false},
	{"gallery", "ignore", NULL, false},
	{"gallery", "standing", "people", false},
	{"gallery", "target_fmr", "0.0001", false},
	{"gallery", "faces_differ", "refer", false},
	{"gallery", "duplicate_check", "new_subjects", false},
	{"gallery", "supersede", "true", false},
	{"gallery", "retention", "180d", false},
	{"estate", "site", "office", true},
	{"estate", "class", "gate", true},
	{"estate", "count", "1", true},
	{"estate", "first", "1", false},
	{"estate", "region", "{left: 0, right: 0.5}", false},
	{"estate", "camera", NULL, false},
	{"estate", "judges_liveness", "false", false},
	{"estate", "any_site", "false", false},
	{"estate", "from", "2026-01-01", false},
	{"estate", "until", "2099-12-31", false},
	{"estate", "retired", NULL, false},
	{"estate", "supplier", NULL, false},
	{"opening", "hours", NULL, false},
	{"opening", "holidays", "[2026-12-25]", false},
	{"opening", "utc_offset", "\"+08:00\"", false},
	{"opening", "max_wait", "5m", false},
	/* In these maps the writer chooses the keys. */
	{"hours", "*", "06:30-24:00", false},
	{"ranks", "*", "1", false},
};

bool policy_next_example(const char *within, size_t *at, struct policy_example *out)
{
	if (!strcmp(within, "purposes")) {
		const struct policy_option *o = &policy_options[(*at)++];

		*out = (struct policy_example){within, o->key, o->example, false};
		return o->key;
	}
	if (!strcmp(within, "min_quality") && *at < QUALITY_COMPONENTS) {
		*out = (struct policy_example){
			within, quality_component_name((enum quality_component)(*at)++), "30",
			false};
		return true;
	}
	while (*at < EXAMPLES_COUNT) {
		*out = examples[(*at)++];
		if (!strcmp(out->within, within))
			return true;
	}
	return false;
}

static bool examples_is_among(const char *text, const char *const *words)
{
	while (*words && strcasecmp(text, *words) != 0)
		words++;
	return *words;
}

/* Returns the word of the key's vocabulary that is nearest to the text, or NULL. */
static const char *examples_find_word(const char *key, const char *text)
{
	static const char *const yes[] = {"true", "yes", "on", "1", NULL};
	static const char *const no[] = {"false", "no", "off", "0", NULL};
	const struct policy_option *o = policy_find_option(key);
	const char *words[POLICY_OPERATIONS + 1] = {0};

	if (!strcmp(key, "operations"))
		memcpy(words, policy_operation_names, sizeof(policy_operation_names));
	else if (o && o->choices[0])
		memcpy(words, o->choices, sizeof(o->choices));
	else if (!o || o->kind == &policy_kind_flag || o->kind == &policy_kind_keep)
		return examples_is_among(text, yes)  ? *yes
		       : examples_is_among(text, no) ? *no
						     : NULL;
	return spelling_nearest(text, words);
}

/* Reads a percentage or an exponent, and keeps a count within its range. */
static bool examples_respell_number(const struct policy_option *o, const char *text,
				    char out[POLICY_MEND_LEN])
{
	char *end;
	double number = strtod(text, &end);

	if (end == text || (*end && strcmp(end, "%") != 0) || !isfinite(number))
		return false;
	if (*end)
		number /= 100;
	if (o->kind == &policy_kind_count)
		snprintf(out, POLICY_MEND_LEN, "%.0f", fmin(fmax(number, o->least), o->most));
	else
		snprintf(out, POLICY_MEND_LEN, "%g", number);
	return true;
}

static bool examples_respell_name(const char *text, bool is_lower, char out[POLICY_MEND_LEN])
{
	snprintf(out, POLICY_MEND_LEN, "%.63s", text);
	for (char *c = out; *c; c++) {
		if (policy_check_name(c, 1, 1))
			*c = '-';
		else if (is_lower)
			*c = (char)tolower((unsigned char)*c);
	}
	return isalnum((unsigned char)*out);
}

bool policy_respell(const char *key, const char *text, char out[POLICY_MEND_LEN])
{
	static const char *const names[] = {"version",   "deployment", "name",     "classes",
					    "suppliers", "galleries",  "standing", "site",
					    "class",     "camera",     "supplier", NULL};
	const struct policy_option *o = policy_find_option(key);
	const char *word;

	if (examples_is_among(key, names))
		return examples_respell_name(text, !strcmp(key, "galleries"), out);
	if (o && o->most > 0 && o->kind != &policy_kind_time)
		return examples_respell_number(o, text, out);
	word = examples_find_word(key, text);
	snprintf(out, POLICY_MEND_LEN, "%s", word ?: "");
	return word;
}
