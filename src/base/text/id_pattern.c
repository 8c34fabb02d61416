#include "id_pattern.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "base/id_rule.h"

#define PATTERN_SIZE sizeof(((struct id_rule *)NULL)->pattern)
/* A character of a list becomes four: \x2d. */
#define PATTERN_WRITTEN_SIZE (4 * PATTERN_SIZE)
#define PATTERN_UNCLOSED     "it ends too early; close its brackets"
/* A contrived pattern with a counted group gives up after a few milliseconds. */
#define PATTERN_MAX_STEPS 50000

struct pattern {
	const char *text;
	const char *at; /* the next character to read, or the place of the fault */
	char fault[128];
	char written[PATTERN_WRITTEN_SIZE];
	const char *origin[PATTERN_WRITTEN_SIZE]; /* of each written character */
	size_t len;
	bool has_counted_group;
	unsigned steps;
	bool is_tried[PATTERN_SIZE][ID_RULE_ID_MAX + 1]; /* by place in the pattern and in the id */
};

static bool pattern_refuse(struct pattern *p, const char *cause)
{
	snprintf(p->fault, sizeof(p->fault), "%s", cause);
	return false;
}

/* Writes len characters in place of the next `taken` ones. */
static bool pattern_put(struct pattern *p, size_t taken, const char *text, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		p->origin[p->len] = p->at;
		p->written[p->len++] = text[i];
	}
	p->at += taken;
	return true;
}

/* Returns whether the last piece that was written begins with one of these characters. */
static bool pattern_follows(const struct pattern *p, const char *characters)
{
	return p->len && strchr(characters, *p->origin[p->len - 1]);
}

static bool pattern_put_escape(struct pattern *p)
{
	if (!p->at[1])
		return pattern_refuse(p, "nothing follows the backslash; write two for one");
	if (isalnum((unsigned char)p->at[1]) && !strchr("dDsSwW", p->at[1]))
		return pattern_refuse(p, "this escape is unknown; write a list, as in [A-Z0-9]");
	return pattern_put(p, 2, p->at, 2);
}

/*
 * An escape is never the end of a range: [\d-A] and [\.-_] have a hyphen, and [+-\.] goes up to the
 * backslash. PCRE2 reads these otherwise, so it gets all other characters by their codes.
 */
static bool pattern_put_list(struct pattern *p)
{
	const size_t opening = p->at[1] == '^' ? 2 : 1;
	bool is_good = pattern_put(p, opening, p->at, opening);

	do {
		const char *at = p->at;
		const bool is_range = *at && at[1] == '-' && at[2] && at[2] != ']';
		char codes[16];

		if (!*at)
			return pattern_refuse(p, PATTERN_UNCLOSED);
		if (*at == '\\') {
			is_good = pattern_put_escape(p);
		} else if (*at == '[' && at[1] == ':') {
			const size_t len = 2 + strspn(at + 2, "abcdefghijklmnopqrstuvwxyz");

			is_good = !strncmp(at + len, ":]", 2)
					  ? pattern_put(p, len + 2, at, len + 2)
					  : pattern_refuse(p, "write a class as in [[:upper:]]");
		} else {
			snprintf(codes, sizeof(codes), "\\x%02x-\\x%02x", (unsigned char)*at,
				 (unsigned char)at[is_range ? 2 : 0]);
			pattern_put(p, is_range ? 3 : 1, codes, is_range ? strlen(codes) : 4);
		}
	} while (is_good && *p->at != ']');
	return is_good && pattern_put(p, 1, "]", 1);
}

/* Before 10.43, PCRE2 takes {,6} and any malformed count for text. */
static bool pattern_put_count(struct pattern *p)
{
	const char *brace = p->at + 1 + strspn(p->at + 1, "0123456789,");
	char *end, count[48];
	const unsigned long least = strtoul(p->at + 1, &end, 10);
	unsigned long most = least;

	if (*end == ',')
		most = *++end == '}' ? ID_RULE_ID_MAX : strtoul(end, &end, 10);
	if (end != brace || *end != '}' || !most || least > most || most > ID_RULE_ID_MAX)
		return pattern_refuse(p, "this count is bad; write {6} or {1,2}, up to 128");
	p->has_counted_group |= pattern_follows(p, ")");
	/* No id is longer, and PCRE2 copies a group as often as the count allows. */
	if (most == ID_RULE_ID_MAX)
		snprintf(count, sizeof(count), "{%lu,}", least);
	else
		snprintf(count, sizeof(count), "{%lu,%lu}", least, most);
	return pattern_put(p, (size_t)(end + 1 - p->at), count, strlen(count));
}

static bool pattern_put_next(struct pattern *p)
{
	const char *at = p->at;

	if (*at == '(' && (at[1] == '*' || (at[1] == '?' && at[2] != ':')))
		return pattern_refuse(p, "only plain groups are allowed; write one as in (A|B)");
	if (strchr("?*+{", *at) && pattern_follows(p, "?*+{"))
		return pattern_refuse(p, "a count follows a count; remove one of them");
	if (*at == '\\')
		return pattern_put_escape(p);
	if (*at == '[')
		return pattern_put_list(p);
	return *at == '{' ? pattern_put_count(p) : pattern_put(p, 1, at, 1);
}

/* Returns NULL with the fault in p. */
static pcre2_code *pattern_compile(struct pattern *p)
{
	pcre2_compile_context *context;
	int error = PCRE2_ERROR_NOMEMORY;
	pcre2_code *code = NULL;
	size_t offset = 0;

	for (p->at = p->text; *p->at;) {
		if (!pattern_put_next(p))
			return NULL;
	}
	context = pcre2_compile_context_create(NULL);
	if (context && !pcre2_set_compile_extra_options(context, PCRE2_EXTRA_MATCH_LINE))
		code = pcre2_compile((PCRE2_SPTR)p->written, p->len,
				     PCRE2_AUTO_CALLOUT | PCRE2_DOLLAR_ENDONLY | PCRE2_DOTALL |
					     PCRE2_NO_AUTO_CAPTURE | PCRE2_NO_AUTO_POSSESS,
				     &error, &offset, context);
	pcre2_compile_context_free(context);
	if (code)
		return code;
	if (offset < p->len)
		p->at = p->origin[offset];
	if (error == PCRE2_ERROR_MISSING_CLOSING_PARENTHESIS)
		pattern_refuse(p, PATTERN_UNCLOSED);
	else if (pcre2_get_error_message(error, (PCRE2_UCHAR *)p->fault, sizeof(p->fault)) < 0)
		pattern_refuse(p, "it is no regular expression");
	return NULL;
}

bool id_pattern_check(const char *pattern, char *fault, size_t room)
{
	struct pattern p = {.text = pattern};
	pcre2_code *code = pattern_compile(&p);

	if (!code) {
		snprintf(fault, room, "the pattern is wrong at character %zu: %s",
			 (size_t)(p.at - pattern) + (*p.at != '\0'), p.fault);
		return false;
	}
	pcre2_code_free(code);
	return true;
}

/*
 * PCRE2 calls this before each item. A way that comes to a place a second time fails there, as the
 * first did. Without that, backtracking would take years for a?a?a?…aaa.
 */
static int pattern_is_tried(pcre2_callout_block *place, void *data)
{
	struct pattern *p = data;
	bool *is_tried;

	/* The copies of a counted group share their places, but not what follows them. */
	if (p->has_counted_group)
		return ++p->steps > PATTERN_MAX_STEPS ? PCRE2_ERROR_CALLOUT : 0;
	if (place->pattern_position >= p->len)
		return 0;
	is_tried =
		&p->is_tried[p->origin[place->pattern_position] - p->text][place->current_position];
	if (*is_tried)
		return 1;
	*is_tried = true;
	return 0;
}

bool id_pattern_matches(const char *pattern, const char *id)
{
	struct pattern p = {.text = pattern};
	pcre2_code *code = pattern_compile(&p);
	pcre2_match_context *context = pcre2_match_context_create(NULL);
	pcre2_match_data *match = pcre2_match_data_create(1, NULL);
	const bool matches =
		code && context && match && !pcre2_set_callout(context, pattern_is_tried, &p) &&
		pcre2_match(code, (PCRE2_SPTR)id, strlen(id), 0, 0, match, context) >= 0;

	pcre2_match_data_free(match);
	pcre2_match_context_free(context);
	pcre2_code_free(code);
	return matches;
}
