#include "option.h"

#include <string.h>

#include "base/text/spelling.h"

#define OPTION_LONG_WORD 5

const struct policy_option *policy_find_option(const char *key)
{
	for (const struct policy_option *o = policy_options; o->key; o++) {
		if (!strcmp(o->key, key))
			return o;
	}
	return NULL;
}

/*
 * Returns whether one letter is wrong, missing, added or swapped, inside a long word. Short words
 * and first letters must be right: target_fnmr and pad_apcer are other rates, not misspellings.
 */
static bool option_has_slip(const char *key, const char *right)
{
	const char *word = right;

	for (; *key && *key == *right; key++, right++) {
		if (*right == '_')
			word = right + 1;
	}
	if (right == word || strcspn(word, "_") < OPTION_LONG_WORD)
		return false;
	if (!*key || !*right)
		return strlen(key) + strlen(right) == 1;
	return !strcmp(key + 1, right + 1) || !strcmp(key, right + 1) || !strcmp(key + 1, right) ||
	       (key[0] == right[1] && key[1] == right[0] && !strcmp(key + 2, right + 2));
}

const struct policy_option *policy_find_misspelt(const char *key)
{
	const struct policy_option *found = NULL;
	unsigned n = 0;

	for (const struct policy_option *o = policy_options; o->key; o++) {
		if (option_has_slip(key, o->key) || spelling_alike(key, o->key)) {
			found = o;
			n++;
		}
	}
	return n == 1 ? found : NULL;
}
