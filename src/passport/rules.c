#include "rules.h"

#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "states.h"

#define DEFAULT "default="

static int rules_choice(const char *word, size_t len, const char *const *choices)
{
	for (int i = 0; choices[i]; i++) {
		if (strlen(choices[i]) == len && !memcmp(choices[i], word, len))
			return i;
	}
	return -1;
}

static int rules_add(struct rules *rules, const char *word, size_t len, const char *const *choices)
{
	const char *value = word;
	int choice;

	if (len > strlen(DEFAULT) && !memcmp(word, DEFAULT, strlen(DEFAULT)))
		value += strlen(DEFAULT);
	else if (len > 3 && word[2] == '=')
		value += 3;
	choice = rules_choice(value, len - (size_t)(value - word), choices);
	if (choice < 0)
		return BM_EINVAL;
	if (value != word + 3) {
		rules->standard = choice;
		return 0;
	}
	if (rules->n == RULES_MAX || word[0] < 'A' || word[0] > 'Z' || word[1] < 'A' ||
	    word[1] > 'Z')
		return BM_EINVAL;
	if (!states_has_country(word))
		log_warning("country_unknown", "code=%s hint=%s",
			    ((const char[]){word[0], word[1], 0}),
			    "a rule in documents names no state of ISO 3166-1");
	memcpy(rules->exceptions[rules->n].country, word, 2);
	rules->exceptions[rules->n++].choice = (unsigned char)choice;
	return 0;
}

int rules_parse(const char *text, const char *const *choices, int standard, struct rules *out,
		char wrong[32])
{
	*out = (struct rules){.standard = standard};
	while (text && *text) {
		size_t len = strcspn(text, " ");

		if (len && rules_add(out, text, len, choices)) {
			snprintf(wrong, 32, "%.*s", (int)len, text);
			return BM_EINVAL;
		}
		text += len + strspn(text + len, " ");
	}
	return 0;
}

/* Whether two codes are of one state: people and some certificates write UK for GB, and EL for GR.
 */
static bool rules_are_synonyms(const char *a, const char *b)
{
	const char pair[] = {a[0], a[1], '=', b[0], b[1], '\0'};

	return strlen(pair) == 5 && strstr("UK=GB GB=UK EL=GR GR=EL", pair);
}

int rules_for(const struct rules *rules, const char country[3])
{
	for (unsigned i = 0; i < rules->n; i++) {
		if (!memcmp(rules->exceptions[i].country, country, 2))
			return rules->exceptions[i].choice;
	}
	for (unsigned i = 0; i < rules->n; i++) {
		if (rules_are_synonyms(rules->exceptions[i].country, country))
			return rules->exceptions[i].choice;
	}
	return rules->standard;
}
