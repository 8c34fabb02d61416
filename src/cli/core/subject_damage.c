#include "subject_damage.h"

#include <fnmatch.h>
#include <math.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/text/date.h"

#define DAMAGE_DIGITS "0123456789"
/* A spreadsheet keeps 15 digits of a number. From 12 on, it may save only the six that it shows. */
#define DAMAGE_KEPT_DIGITS  15
#define DAMAGE_SHOWN_DIGITS 11
/* Real ids end in so many zeros in one list of a million. */
#define DAMAGE_TELLING_ZEROS 6
/* A spreadsheet's number for 1970-01-01. */
#define DAMAGE_EPOCH_DAY 25569
/* As Excel writes them in English, German and French, without their first letter's case. */
#define DAMAGE_MONTH                                                                                \
	"@([Jj]an?(v)|[Ff]eb|févr|[Mm]ar?(s)|Mär|Mrz|[Aa]pr|avr|[Mm]a[yi]|[Jj]u?(i)n|[Jj]u?(i)l|" \
	"[Aa]ug|août|[Ss]ep?(t)|[Oo][ck]t|[Nn]ov|[Dd]e[cz]|déc)?(.)"

/* What the names in a row's path say about its id. */
struct damage_row {
	const char *id;
	bool is_named;   /* one of them is the id */
	uint64_t kinds;  /* a bit for each that could have become such an id; see subject_damage */
	const char *how; /* NULL unless the id is a changed form of one */
	size_t kind;     /* of that name */
	char name[SUBJECT_DAMAGE_DIGITS + 1];
};

static bool damage_matches(const char *pattern, const char *text)
{
	return !fnmatch(pattern, text, FNM_EXTMATCH);
}

static bool damage_is_number(const char *text)
{
	return text[0] && strchr("+" DAMAGE_DIGITS, text[0]) &&
	       (!text[strspn(text, DAMAGE_DIGITS)] ||
		damage_matches("?(+)+([0-9])?(.+([0-9]))?([Ee][0-9]?([0-9]))", text));
}

static size_t damage_count_last_zeros(const char *id)
{
	size_t len = strlen(id), n = 0;

	while (n < len && id[len - 1 - n] == '0')
		n++;
	return n;
}

/* Returns what has made the number id of the number name, or NULL. */
static const char *damage_compare_numbers(const char *name, const char *id)
{
	const char *digits = name + strspn(name, "+0");
	const size_t len = strlen(id);

	if (strtod(name, NULL) == strtod(id, NULL) && strpbrk(name, "+.Ee"))
		return "has read it as a number";
	if (!strcmp(digits, id + strspn(id, "0")))
		return strlen(name) > len ? "has dropped its zeros" : NULL;
	if (len <= DAMAGE_SHOWN_DIGITS || len != strlen(digits))
		return NULL;
	/* Scripts round to the nearest double, and spreadsheets to decimal digits. */
	return strtod(name, NULL) == strtod(id, NULL) ||
			       fabs(strtod(name, NULL) - strtod(id, NULL)) <
				       pow(10, (double)damage_count_last_zeros(id))
		       ? "has rounded its digits"
		       : NULL;
}

/* As 1-2, 3.4.5, 12-2024 and MAR1, which a spreadsheet reads as dates. */
static bool damage_may_become_date(const char *name)
{
	return strlen(name) <= strlen("2026-01-31") &&
	       (damage_matches("+([0-9])[-._ ]+([0-9])?([-._ ]+([0-9]))", name) ||
		!fnmatch("*([0-9-])@(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)*([a-z])+([0-"
			 "9-])",
			 name, FNM_EXTMATCH | FNM_CASEFOLD));
}

/* Returns whether the id is a date, or a spreadsheet's number for one that the name spells. */
static bool damage_is_date_of(const char *name, const char *id)
{
	const time_t seconds = (strtol(id, NULL, 10) % 100000 - DAMAGE_EPOCH_DAY) * CLOCK_DAY_S;
	char day_first[64], month_first[64];
	int64_t unused;
	struct tm tm;

	if (id[strspn(id, DAMAGE_DIGITS)])
		return date_parse(id, DATE_UNKNOWN, &unused) != DATE_MALFORMED;
	if (strlen(id) != strlen("46024") || !gmtime_r(&seconds, &tm))
		return false;
	snprintf(day_first, sizeof(day_first), "?(0)%d[-.]?(0)%d?([-.]*)", tm.tm_mday,
		 tm.tm_mon + 1);
	snprintf(month_first, sizeof(month_first), "?(*-)?(0)%d-?(0)%d?(-*)", tm.tm_mon + 1,
		 tm.tm_mday);
	return damage_matches(day_first, name) || damage_matches(month_first, name);
}

static void damage_read_name(struct damage_row *row, const char *text, size_t len)
{
	char name[sizeof(row->name)];
	const char *how;
	size_t kind = len;

	if (len == strlen(row->id) && !strncmp(text, row->id, len)) {
		row->is_named = true;
		return;
	}
	if (len >= sizeof(name))
		return;
	snprintf(name, sizeof(name), "%.*s", (int)len, text);
	if (damage_is_number(name) && damage_is_number(row->id)) {
		how = damage_compare_numbers(name, row->id);
	} else if (strpbrk(name, DAMAGE_DIGITS) && damage_may_become_date(name)) {
		how = damage_is_date_of(name, row->id) ? "has read it as a date" : NULL;
		kind = 0;
	} else {
		return;
	}
	row->kinds |= UINT64_C(1) << kind;
	/* In 000001/01.jpg, the longer number is the id. */
	if (how && (!row->how || len > strlen(row->name))) {
		row->how = how;
		row->kind = kind;
		memcpy(row->name, name, sizeof(name));
	}
}

/* Cameras and scanners number their files, as in IMG_0001.jpg. */
static bool damage_is_counted(const char *name)
{
	return !fnmatch("@(img|image|dsc|scan|pic|picture|frame|page)[-_ ]+([0-9])?(.*)", name,
			FNM_EXTMATCH | FNM_CASEFOLD);
}

/* The names in a path are its folders, its file without the extension, and the words of each. */
static struct damage_row damage_read_row(const char *id, const char *path)
{
	struct damage_row row = {.id = id};

	while (*path && !damage_is_counted(path)) {
		const size_t len = strcspn(path, "/\\");
		const char *dot = path[len] ? NULL : strrchr(path, '.');
		const char *end = dot ?: path + len;

		damage_read_name(&row, path, (size_t)(end - path));
		for (const char *word = path; word < end;) {
			const size_t n = strcspn(word, " _-.,()/\\");

			damage_read_name(&row, word, n);
			word += n + 1;
		}
		path += len + (path[len] != '\0');
	}
	return row;
}

static size_t damage_count_excess(const char *id)
{
	const size_t len = strspn(id, DAMAGE_DIGITS);

	return !id[len] && len > DAMAGE_KEPT_DIGITS ? len - DAMAGE_KEPT_DIGITS : 0;
}

void subject_damage_survey(struct subject_damage *list, const char *id, const char *path)
{
	const struct damage_row row = damage_read_row(id, path);
	const size_t excess = damage_count_excess(id);

	list->excess += excess;
	list->excess_zeros += excess <= damage_count_last_zeros(id) ? excess : 0;
	if (row.is_named)
		return;
	if (row.how) {
		list->changed[row.kind]++;
		return;
	}
	for (size_t kind = 0; kind <= SUBJECT_DAMAGE_DIGITS; kind++)
		list->apart[kind] += row.kinds >> kind & 1;
}

/* Nobody gives these as ids: 2-Jan, Mar-01, 02. Jan, 1月2日, 2026-01-02 00:00:00. */
static bool damage_is_spreadsheet_date(const char *id)
{
	return damage_matches("@(?([0-3])[0-9]@(-|. )" DAMAGE_MONTH "?([- ]+([0-9]))|" DAMAGE_MONTH
			      "[- ][0-9][0-9]|?(+([0-9])年)+([0-9])月?(+([0-9])日)|"
			      "+([0-9./-])[ T]?(0)0:00?(:00))",
			      id);
}

bool subject_damage_find(const struct subject_damage *list, const char *id, const char *path,
			 char *message, size_t room)
{
	const struct damage_row row = damage_read_row(id, path);
	const char *how = NULL;

	if (row.how && list->changed[row.kind] &&
	    list->changed[row.kind] >= list->apart[row.kind]) {
		snprintf(message, room,
			 "the path has the subject as %s, and a spreadsheet %s: %.32s; format the "
			 "column "
			 "as text, and fill it again, or give --ids-as-listed if the list is right",
			 row.name, row.how, id);
		return true;
	}
	if (damage_is_spreadsheet_date(id))
		how = "changed the subject to the date";
	else if (damage_count_excess(id) && list->excess_zeros == list->excess &&
		 list->excess >= DAMAGE_TELLING_ZEROS)
		how = "kept only 15 digits, and rounded the subject to";
	if (!how || (row.is_named && !row.how))
		return false;
	snprintf(
		message, room,
		"a spreadsheet has %s %.32s; format the column as text, and fill it again, or give "
		"--ids-as-listed if the list is right",
		how, id);
	return true;
}
