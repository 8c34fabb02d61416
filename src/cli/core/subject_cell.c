#include "subject_cell.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

/* CR and LF of ASCII, read as UTF-16, are U+0A0D, which is no character. */
#define SUBJECT_CELL_ASCII_LINE_END "\xe0\xa8\x8d"

static bool subject_cell_matches(const char *pattern, const char *text, int flags)
{
	return !fnmatch(pattern, text, FNM_EXTMATCH | flags);
}

/* What spreadsheets, databases, scripts and clerks write where they have no value. */
static bool subject_cell_is_gap(const char *id)
{
	static const char *const patterns[] = {
		"+([-?#*._/\"' ]|–|—|〃)",
		"?([(<[])@(null|none|nil|n/a|n.a.|undefined|unknown)?([])>])",
		"[(<[]@(blank|empty|missing)[])>]",
		"@(tbd|tba|true|false|<na>|\\\\N|\\[object Object])",
		"#@(N/A|N/D|NV|NULL|ERROR|*[!0-9][?!]|DIV/0!)",
		"Err:5[0-9][0-9]",
	};

	for (size_t i = 0; i < sizeof(patterns) / sizeof(patterns[0]); i++) {
		if (subject_cell_matches(patterns[i], id, FNM_CASEFOLD))
			return true;
	}
	/* Nan, Na and Nat are names. */
	return subject_cell_matches("@(?(-)nan|NaN|NAN|NA|NaT|?(-)inf)", id, 0);
}

/* 1.23E+11, 1.10105E17, 1234567.0 and 1,234,567. An id like 12E45 is hexadecimal. */
static const char *subject_cell_number_fault(const char *id)
{
	if (subject_cell_matches("@([0-9]*E+[0-9][0-9]|[0-9][.,]+([0-9])E?([+])+([0-9]))", id,
				 FNM_CASEFOLD))
		return "rounded the subject to";
	if (subject_cell_matches("@(+([0-9])[.,]0?(0)|[1-9]?([0-9])?([0-9])+(,[0-9][0-9][0-9]))",
				 id, 0))
		return "changed the subject to the number";
	return NULL;
}

bool subject_cell_is_spoilt(const char *id, bool zero_is_real, char *message, size_t room)
{
	const char *fault = subject_cell_number_fault(id);

	if (fault)
		snprintf(message, room,
			 "a spreadsheet has %s %.40s; format the column as text, and fill it again",
			 fault, id);
	else if (subject_cell_is_gap(id) || (!zero_is_real && subject_cell_matches("+(0)", id, 0)))
		snprintf(message, room, "\"%.40s\" stands for a missing subject; fill it in", id);
	else if (strchr(id, '?') || strstr(id, "\xef\xbf\xbd"))
		snprintf(message, room,
			 "\"%.40s\" has lost characters, and has question marks for them; export "
			 "it again as UTF-8",
			 id);
	else if (strstr(id, SUBJECT_CELL_ASCII_LINE_END))
		snprintf(
			message, room,
			"rows in another encoding were appended to UTF-16; save them all as UTF-8");
	else
		return false;
	return true;
}

bool subject_cell_heads_ids(const char *heading)
{
	if (subject_cell_matches("*@(phone|tel|mobile|fax|seat|flight|room|row|line|photo|image|"
				 "file|site|type|date|expir|countr|電話|电话|座位)*",
				 heading, FNM_CASEFOLD))
		return false;
	return subject_cell_matches("*[a-z]@(ID|Id|No|Number)", heading, 0) ||
	       subject_cell_matches("@(?(*[ _.-])@(id|no|nr|num|number)?(.)|*@(hkid|nric|passport|"
				    "document|identity|id card|證|证|號|号)*)",
				    heading, FNM_CASEFOLD);
}
