/* The items of a list: one for each row, then the files that no row names. */
#include <fnmatch.h>
#include <stdlib.h>
#include <time.h>

#include "base/text/csv.h"
#include "base/text/date.h"
#include "base/text/spelling.h"
#include "source.h"

enum list_column { LIST_FILE, LIST_SUBJECT, LIST_CAPTURED, LIST_TYPE, LIST_SITE, LIST_COLUMNS };

static const char *const list_headings[LIST_COLUMNS][10] = {
	{"file", "file name", "path", "picture", "photo", "photograph", "image"},
	{CLI_SUBJECT_HEADINGS},
	{"captured", "captured at", "capture date", "date of capture", "day of capture", "date",
	 "taken", "date taken"},
	{"type", "encounter type"},
	{"site", "location"},
};

struct roster {
	struct csv *csv;
	struct csv_format format;
	const char *chosen[LIST_COLUMNS][2]; /* by --column */
	enum date_order order;
	size_t order_row;      /* the first that proves the order */
	char folder[PATH_MAX]; /* its own name, as "/photos/" */
	char message[CSV_MESSAGE_LEN];
};

/* --column=subject=HKID */
static bool list_choose_column(struct roster *list, const char *choice)
{
	for (int c = 0; c < LIST_COLUMNS; c++) {
		const size_t len = strlen(list_headings[c][0]);

		if (strncasecmp(choice, list_headings[c][0], len) != 0 || choice[len] != '=')
			continue;
		list->chosen[c][0] = choice[len + 1] ? choice + len + 1 : NULL;
		list->format.columns[c] =
			(struct csv_column){list->chosen[c], list->chosen[c][0] != NULL};
		return list->chosen[c][0] || c > LIST_SUBJECT;
	}
	return false;
}

/* Returns what is wrong with the options, or NULL. */
static const char *list_read_options(struct roster *list, const struct options *o)
{
	list->format = (struct csv_format){.n = LIST_COLUMNS, .encoding = o->encoding};
	for (int c = 0; c < LIST_COLUMNS; c++)
		list->format.columns[c] = (struct csv_column){list_headings[c], c <= LIST_SUBJECT};
	for (size_t i = 0; i < o->columns.n; i++) {
		if (!list_choose_column(list, o->columns.items[i]))
			return "--column is NAME=HEADING, where NAME is file, subject, captured, "
			       "type or site";
	}
	if (o->dates && !strcasecmp(o->dates, "dmy"))
		list->order = DATE_DAY_FIRST;
	else if (o->dates && !strcasecmp(o->dates, "mdy"))
		list->order = DATE_MONTH_FIRST;
	else if (o->dates)
		return "--dates is dmy (day first) or mdy (month first)";
	return NULL;
}

static int list_survey(void *ctx, const struct csv_row *row)
{
	struct source *source = ctx;
	struct roster *list = source->list;
	const enum date_order order = date_order_of(row->cells[LIST_CAPTURED]);

	source->n++;
	if (source->cli->options.dates || order == DATE_UNKNOWN)
		return 0;
	list->order |= order;
	if (!list->order_row)
		list->order_row = row->number;
	return 0;
}

int list_open(struct source *source)
{
	const struct options *o = &source->cli->options;
	struct roster *list = source->list = calloc(1, sizeof(*list));
	struct failure failure = {0};
	char real[PATH_MAX];
	int error;

	if (!list || !realpath(o->args[1], real))
		return cli_fail_file(source->cli, "read the folder", BM_EIO);
	snprintf(list->folder, sizeof(list->folder), "/%s/", basename(real));
	failure.message = list_read_options(list, o);
	if (failure.message)
		return cli_fail(source->cli, EXIT_USAGE, &failure);
	error = csv_open(o->list, &list->format, &list->csv, list->message);
	if (error == BM_EINVAL)
		failure.hint = "--column=NAME=HEADING and --encoding=NAME describe other lists";
	if (!error)
		error = csv_each(list->csv, list_survey, source);
	failure.message = error ? list->message
				: "nothing was enrolled: the list has no rows below its header";
	return error || !source->n ? cli_fail(source->cli, EXIT_LOCAL, &failure) : EXIT_DONE;
}

void list_close(struct source *source)
{
	if (source->list)
		csv_close(source->list->csv);
	free(source->list);
}

static void list_read_date(const struct roster *list, const char *text, struct item *item)
{
	static const char *const faults[] = {
		[DATE_GOOD] = "is in the future",
		[DATE_MALFORMED] = "is not a date; write it as in 2026-01-31",
		[DATE_SHORT_YEAR] = "has no year of four digits; write it as in 2026-01-31",
		[DATE_NO_SUCH_DAY] = "is not a day of the calendar since 1900",
		[DATE_AMBIGUOUS] = "may have the day or the month first; give --dates=dmy or mdy",
	};
	const enum date_fault fault = date_parse(text, list->order, &item->captured_s);

	item->written_date = text;
	item->dated = DATED_LIST;
	if (!fault && item->captured_s <= time(NULL) + ITEM_ZONE_S)
		return;
	item->dated = DATED_NOT_YET;
	item_end(item, OUTCOME_REFUSED, fault == DATE_AMBIGUOUS ? "DATE_AMBIGUOUS" : "DATE_INVALID",
		 "\"%s\" %s", text, faults[fault]);
}

static bool list_matches(const char *pattern, const char *text)
{
	return !fnmatch(pattern, text, FNM_EXTMATCH | FNM_CASEFOLD);
}

/* Many people would become one subject under what a program has left in place of their numbers. */
static void list_check_subject(struct item *item)
{
	static const char *const gaps[] = {"-",    "?",   "n/a",   "null",    "\\N",
					   "#N/A", "#NV", "#REF!", "#VALUE!", "#NAME?"};

	if (!*item->subject)
		item_end(item, OUTCOME_LEFT_OUT, "SUBJECT_MISSING", "the row has no subject");
	if (list_matches("[0-9]*E+[0-9][0-9]", item->subject))
		item_end(item, OUTCOME_REFUSED, "SUBJECT_INVALID",
			 "a spreadsheet has rounded the subject to %s; format the column as text, "
			 "and fill it again",
			 item->subject);
	for (size_t i = 0; i < sizeof(gaps) / sizeof(gaps[0]); i++) {
		if (!strcasecmp(item->subject, gaps[i]))
			item_end(item, OUTCOME_REFUSED, "SUBJECT_INVALID",
				 "\"%s\" stands for a missing subject; fill it in", item->subject);
	}
}

/* A row may have the path of another machine: C:\Scans\photos\a.jpg is a.jpg of the folder photos.
 */
static int list_find_file(struct source *source, const char *written, struct inventory_entry *entry,
			  size_t *n)
{
	char path[PATH_MAX];
	const char *folder;
	int error;

	snprintf(path, sizeof(path), "/%s", written);
	for (char *p = path; (p = strchr(p, '\\')); p++)
		*p = '/';
	error = inventory_find(&source->inventory, path + (strncmp(path, "/./", 3) ? 1 : 3), entry,
			       n);
	for (folder = path; !error && !*n && (folder = strcasestr(folder, source->list->folder));
	     folder++)
		error = inventory_find(&source->inventory, folder + strlen(source->list->folder),
				       entry, n);
	return error;
}

/* Notes that the item's row names this file. */
static int list_claim_file(const struct source *source, struct inventory_entry *entry,
			   struct item *item)
{
	const uint64_t subject = bytes_checksum(item->subject, strlen(item->subject));

	item->file = entry->file;
	if (entry->head.fault)
		item_end_unreadable(item, entry->head.fault);
	if (!entry->head.row) {
		entry->head.row = item->row;
		entry->head.subject = subject;
		return inventory_update(&source->inventory, entry);
	}
	if (entry->head.subject != subject)
		item_end(item, OUTCOME_NOT_DONE, "FILE_SHARED",
			 "row %llu has the same file for another subject",
			 (unsigned long long)entry->head.row);
	return 0;
}

static void list_read_cells(const struct roster *list, const struct csv_row *row,
			    char plain[LIST_COLUMNS][SPELLING_MAX], struct item *item)
{
	const char **texts[LIST_COLUMNS] = {[LIST_SUBJECT] = &item->subject,
					    [LIST_CAPTURED] = &item->written_date,
					    [LIST_TYPE] = &item->type,
					    [LIST_SITE] = &item->site};

	item->row = row->number;
	item->written_subject = row->cells[LIST_SUBJECT];
	for (int c = LIST_SUBJECT; c < LIST_COLUMNS; c++) {
		if (spelling_plain(row->cells[c], plain[c], SPELLING_MAX))
			item_end(item, OUTCOME_REFUSED, "ROW_INVALID",
				 "the cell \"%s\" is too long", list_headings[c][0]);
		else if (*plain[c])
			*texts[c] = plain[c];
	}
	if (row->overfull)
		item_end(item, OUTCOME_REFUSED, "ROW_INVALID",
			 "the row has more cells than the header; put quotation marks around a "
			 "cell that has the separator in it");
	/* The report must not pass shifted cells off as a good row. */
	if (item->outcome != OUTCOME_NOT_DONE)
		item->subject = "";
	list_check_subject(item);
	if (*item->written_date)
		list_read_date(list, item->written_date, item);
}

static int list_visit_row(void *ctx, const struct csv_row *row)
{
	char plain[LIST_COLUMNS][SPELLING_MAX];
	struct source *source = ctx;
	struct inventory_entry entry;
	struct item item;
	size_t n;
	int error = list_find_file(source, row->cells[LIST_FILE], &entry, &n);

	if (error)
		return error;
	item_init(&item, &source->cli->options, row->cells[LIST_FILE]);
	list_read_cells(source->list, row, plain, &item);
	if (n == 1)
		error = list_claim_file(source, &entry, &item);
	else if (!*item.file)
		item_end(&item, OUTCOME_REFUSED, "FILE_MISSING", "the row names no file");
	else if (n)
		item_end(&item, OUTCOME_REFUSED, "FILE_AMBIGUOUS",
			 "%zu files have this name in another letter case; write it exactly", n);
	else
		item_end(&item, OUTCOME_REFUSED, "FILE_MISSING", "the folder has no such file%s",
			 strchr(item.file, '.') ? "" : "; write its whole name, as in 123.jpg");
	return error ? error : source->take(source->ctx, &item);
}

static int list_visit_file(void *ctx, const struct inventory_entry *entry)
{
	const struct source *source = ctx;
	struct item item;

	/* Lists and reports are often kept with the pictures. */
	if (entry->head.row || list_matches("*.@(csv|tsv|txt|xls|xlsx|ods|jsonl)", entry->file))
		return 0;
	item_init(&item, &source->cli->options, entry->file);
	if (entry->head.fault)
		item_end(&item, OUTCOME_LEFT_OUT, "FILE_UNREADABLE", "%s",
			 folder_fault_text(entry->head.fault));
	else
		item_end(&item, OUTCOME_LEFT_OUT, "ROW_MISSING", "no row names this file");
	return source->take(source->ctx, &item);
}

int list_each(struct source *source)
{
	int error = csv_each(source->list->csv, list_visit_row, source);

	return error ? error : inventory_each(&source->inventory, list_visit_file, source);
}

static void list_print_columns(const struct roster *list, const char *name, bool used)
{
	const char *heading;
	char text[400];
	size_t len = 0;
	int c;

	for (size_t i = 0; len < sizeof(text) && (heading = csv_heading(list->csv, i, &c)); i++) {
		const bool renamed = c >= 0 && strcasecmp(heading, list_headings[c][0]) != 0;

		if (*heading && (c >= 0) == used)
			len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s%s%s",
						len ? ", " : "", heading, renamed ? " as " : "",
						renamed ? list_headings[c][0] : "");
	}
	if (len)
		print_fact(name, "%s", text);
}

void list_print(const struct source *source)
{
	const struct roster *list = source->list;

	list_print_columns(list, "columns", true);
	list_print_columns(list, "not used", false);
	if (list->order == DATE_MIXED)
		print_fact("dates", "some rows have the day first, others the month");
	else if (list->order_row)
		print_fact("dates", "%s first, as row %zu shows",
			   list->order == DATE_DAY_FIRST ? "day" : "month", list->order_row);
}
