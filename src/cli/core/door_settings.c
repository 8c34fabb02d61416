#include "door_settings.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/unicode.h"

#define SETTINGS_NAME "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

/* Returns the first of these characters that has no backslash before it, or the text's end. */
static const char *settings_skip_to(const char *at, const char *ends)
{
	while (*at && !strchr(ends, *at))
		at += at[0] == '\\' && at[1] ? 2 : 1;
	return at;
}

/*
 * Returns the end of a value, or NULL if a quote stays open. systemd knows quotes only at the
 * beginning and right behind other quotes. *bare is the part behind them.
 */
static const char *settings_skip_value(const char *at, const char **bare)
{
	for (*bare = at; *(at += strspn(at, " \t")) == '\'' || *at == '"'; *bare = ++at) {
		at = *at == '"' ? settings_skip_to(at + 1, "\"") : strchrnul(at + 1, '\'');
		if (!*at)
			return NULL;
	}
	return settings_skip_to(at, "\r\n");
}

static bool settings_has(const char *from, const char *end, const char *text)
{
	return memmem(from, (size_t)(end - from), text, strlen(text));
}

/* Returns the value behind NAME=, or NULL if systemd sees no assignment here. */
static const char *settings_skip_name(const char *name)
{
	const size_t len = strspn(name, SETTINGS_NAME);
	const char *sign = name + len + strspn(name + len, " \t");

	return len && !isdigit((unsigned char)*name) && *sign == '=' ? sign + 1 : NULL;
}

static bool settings_is_named(const char *at, const char *name)
{
	return strspn(at, SETTINGS_NAME) == strlen(name) && !strncmp(at, name, strlen(name));
}

/* Advances *at to the end of one assignment. */
static const char *settings_check_assignment(const char **at, bool *has_options)
{
	const char *name = *at;
	const bool is_options = settings_is_named(name, "OPTIONS");
	/* The shell that runs this command knows comments. */
	const bool is_command = !strncmp(name, "BIOMATCH_OPEN", strlen("BIOMATCH_OPEN"));
	const char *value = settings_skip_name(name), *bare;

	if (!value)
		return "systemd drops this line; write NAME=VALUE, with no word such as export "
		       "before it";
	*at = settings_skip_value(value, &bare);
	if (!*at || (!is_options && settings_has(value, *at, "\nOPTIONS")))
		return "the value runs into the next lines; close its quote, or remove its last "
		       "backslash";
	if (!is_command && (settings_has(bare, *at, " #") || settings_has(bare, *at, "\t#")))
		return "systemd takes the comment for a part of the value; give it a line of its "
		       "own";
	if (!is_options && settings_has(value, *at, "--area"))
		return "--area counts only in the variable OPTIONS";
	if (is_options && *has_options)
		return "systemd keeps only the last OPTIONS; put all options into one line, inside "
		       "one pair of quotes";
	*has_options |= is_options;
	return NULL;
}

const char *door_settings_check(const char *text, size_t *line)
{
	const bool has_mark = !strncmp(text, UNICODE_MARK, strlen(UNICODE_MARK));
	const char *at = has_mark ? text + strlen(UNICODE_MARK) : text, *start = text,
		   *fault = NULL;
	bool has_options = false;

	if (has_mark && !strchr("#;\r\n", *at))
		fault = "systemd drops the line behind a byte order mark; save the file without "
			"one";
	while (!fault && *(at += strspn(at, " \t\r\n"))) {
		start = at;
		if (*at != '#' && *at != ';') {
			fault = settings_check_assignment(&at, &has_options);
			continue;
		}
		at += strcspn(at, "\r\n");
		/* Only before version 254, but Debian 12 has 252. */
		if (at[-1] == '\\')
			fault = "systemd drops the line behind this comment; remove its last "
				"backslash";
	}
	for (*line = 1; text < start; text++)
		*line += *text == '\n';
	return fault;
}

void door_settings_find(const char *text, const char *variable, const char *option, char *out,
			size_t room)
{
	const char *of_variable = "", *of_option = NULL, *found;

	for (const char *at = text; at && *(at += strspn(at, " \t\r\n"));) {
		const char *name = at, *value = settings_skip_name(name), *bare;

		at = value ? settings_skip_value(value, &bare) : at + strcspn(at, "\r\n");
		if (value && at && settings_is_named(name, variable))
			of_variable = value;
		if (value && at && settings_is_named(name, "OPTIONS"))
			of_option = memmem(value, (size_t)(at - value), option, strlen(option));
	}
	found = of_option ? of_option + strlen(option) : of_variable;
	found += strspn(found, " \t='\"");
	snprintf(out, room, "%.*s", (int)strcspn(found, " \t\\'\"\r\n"), found);
}
