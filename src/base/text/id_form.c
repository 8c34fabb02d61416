#include "id_form.h"

#include <ctype.h>
#include <string.h>

#include "id_pattern.h"

static bool id_rule_fits(const char *text, size_t room)
{
	for (const char *c = text; *c; c++) {
		if (*c < ' ' || *c > '~')
			return false;
	}
	return strlen(text) < room;
}

const char *id_rule_init(struct id_rule *rule, const char *pattern, unsigned letter_case,
			 const char *ignored, char fault[ID_RULE_FAULT_LEN])
{
	*rule = (struct id_rule){.letter_case = (uint8_t)letter_case};
	if (letter_case > ID_RULE_LOWER)
		return "the letter case is upper or lower";
	if (!id_rule_fits(pattern, sizeof(rule->pattern)))
		return "a pattern has at most 223 printable characters of ASCII";
	if (!id_rule_fits(ignored, sizeof(rule->ignored)))
		return "at most 30 printable characters of ASCII can be ignored";
	for (const char *c = ignored; *c; c++) {
		if (isalnum((unsigned char)*c))
			return "letters and digits cannot be ignored: different people would get "
			       "one id";
	}
	strcpy(rule->pattern, pattern);
	strcpy(rule->ignored, ignored);
	return id_pattern_check(pattern, fault, ID_RULE_FAULT_LEN) ? NULL : fault;
}

bool id_rule_apply(const struct id_rule *rule, char *id)
{
	size_t len = 0;

	for (const char *from = id; *from; from++) {
		char c = *from;

		if (rule->letter_case == ID_RULE_UPPER && c >= 'a' && c <= 'z')
			c = (char)(c - 'a' + 'A');
		else if (rule->letter_case == ID_RULE_LOWER && c >= 'A' && c <= 'Z')
			c = (char)(c - 'A' + 'a');
		if (!strchr(rule->ignored, c))
			id[len++] = c;
	}
	id[len] = '\0';
	return len && len <= ID_RULE_ID_MAX &&
	       (!*rule->pattern || id_pattern_matches(rule->pattern, id));
}
