#include "roster.h"

#include <stdarg.h>
#include <stdlib.h>
#include <time.h>

#include "base/parse.h"
#include "base/text/csv.h"
#include "base/text/date.h"
#include "base/text/spelling.h"
#include "headings.h"
#include "subject_cell.h"
#include "subject_damage.h"

/* Numbers up to here may count rows, even if some rows were taken out. */
#define ROSTER_MAX_ROW_NUMBER 99999
/* Databases write a day of the year 9999 for "never". */
#define ROSTER_NEVER_S  INT64_C(253370764800)
#define ROSTER_HEADINGS 16

/* The columns that judge a pair: the former decision, and the two forms of the truth. */
#define ROSTER_JUDGEMENTS (ROSTER_SAME - ROSTER_FORMER + 1)

static const char *const roster_headings[ROSTER_COLUMNS][ROSTER_HEADINGS] = {
	{"subject", "subject id", "reference", "ref", "id", "identifier", "person", "person id"},
	{"file", "file name", "path", "picture", "photo", "photograph", "image"},
	{"captured", "captured at", "capture date", "date of capture", "day of capture", "date",
	 "taken", "date taken"},
	{"type", "encounter type"},
	{"site", "location"},
	/* A heading like "expires" may be about the passport, and must erase nobody. */
	{"keep-until", "retain until"},
};

/* "ID" is no heading for the subjects here: a log numbers its events. */
static const char *const roster_pair_headings[ROSTER_PAIR_COLUMNS][ROSTER_HEADINGS] = {
	[ROSTER_SUBJECT] = {"subject", "subject id", "person", "person id", "traveller",
			    "traveller id"},
	[ROSTER_FILE] = {"capture", "capture file", "capture image", "capture path", "capture 1",
			 "frame 1", "frames", "probe", "probe file", "live", "live image",
			 "live photo", "file b", "file y", "img2"},
	[ROSTER_CAPTURED] = {"captured", "captured at", "capture date", "date", "timestamp"},
	[ROSTER_SITE] = {"site", "location"},
	[ROSTER_REFERENCE] = {"reference", "reference file", "reference image", "reference photo",
			      "reference path", "ref", "document photo", "passport photo", "dg2",
			      "file a", "file x", "img1"},
	{"capture 2", "frame 2"},
	{"capture 3", "frame 3"},
	{"capture 4", "frame 4"},
	{"capture 5", "frame 5"},
	[ROSTER_ISSUED] = {"issued", "reference date", "reference captured", "date of issue"},
	[ROSTER_BORN] = {"born", "date of birth", "birth date", "dob"},
	[ROSTER_AGE] = {"age"},
	[ROSTER_FORMER] = {"former", "former decision", "former result", "former system", "old",
			   "old decision", "old result", "old system", "legacy",
			   "previous decision", "decision", "result", "outcome"},
	[ROSTER_IMPOSTOR] = {"impostor", "imposter", "is impostor", "is imposter"},
	[ROSTER_SAME] = {"same", "same person", "genuine", "mated", "truth", "ground truth",
			 "label", "actual", "actuals", "is same", "is same person", "same identity",
			 "is genuine", "is mated"},
	[ROSTER_TRANSACTION] = {"transaction", "transaction id"},
};

static const struct {
	size_t columns;
	const char *usage;
} roster_kinds[] = {
	[ROSTER_OF_SUBJECTS] = {1, "--column is subject=HEADING"},
	[ROSTER_OF_PICTURES] = {ROSTER_COLUMNS, "--column is NAME=HEADING, where NAME is file, "
						"subject, captured, keep-until, type or site"},
	[ROSTER_OF_PAIRS] =
		{ROSTER_PAIR_COLUMNS,
		 "--column is NAME=HEADING, where NAME is capture, reference, subject, former, "
		 "impostor, same, transaction, site, age, born, captured or issued"},
};

struct roster {
	bool of_pairs;
	const char *const (*headings)[ROSTER_HEADINGS];
	const struct options *options;
	struct csv *csv;
	struct csv_format format;
	const char *chosen[CSV_MAX_WANTED][2]; /* by --column, or as the list has them */
	const char *judgements[ROSTER_JUDGEMENTS][ROSTER_HEADINGS]; /* without the chosen */
	size_t rows;
	enum date_order order;
	size_t order_row; /* the first that proves the order */
	/* The subjects, and those that are numbers, small numbers, and one more than the last. */
	size_t subjects, numbers, small, successors;
	uint64_t last_number;
	bool has_one; /* a subject is 1 */
	struct subject_damage damage;
	bool expires_at_times; /* an expiry has another time than 00:00 */
	char message[CSV_MESSAGE_LEN];
};

const char *roster_name(const struct roster *roster, size_t column)
{
	const bool is_known = column < ROSTER_PAIR_COLUMNS;

	assert(column < CSV_MAX_WANTED);
	return *(is_known ? roster->headings[column] : roster->chosen[column]);
}

bool roster_is_chosen(const struct roster *roster, size_t column)
{
	return roster->format.columns[column].names == roster->chosen[column];
}

static bool roster_requires(const struct roster *roster, size_t column)
{
	return column == ROSTER_FILE ||
	       column == (roster->of_pairs ? ROSTER_REFERENCE : ROSTER_SUBJECT);
}

/* With --column=same=Decision, that column is no longer the former decision as well. */
static void roster_part_judgements(struct roster *roster)
{
	for (size_t c = ROSTER_FORMER; c <= ROSTER_SAME; c++) {
		const char **left = roster->judgements[c - ROSTER_FORMER];

		if (roster_is_chosen(roster, c))
			continue;
		roster->format.columns[c].names = left;
		for (const char *const *name = roster->headings[c]; *name; name++) {
			bool is_taken = false;

			for (size_t other = ROSTER_FORMER; other <= ROSTER_SAME; other++)
				is_taken |= *roster->chosen[other] &&
					    spelling_alike(*roster->chosen[other], *name);
			if (!is_taken)
				*left++ = *name;
		}
	}
}

/* Returns what is wrong with the options, or NULL. */
static const char *roster_read_options(struct roster *roster, enum roster_kind kind)
{
	const struct options *o = roster->options;
	const char *wrong;

	roster->of_pairs = kind == ROSTER_OF_PAIRS;
	roster->headings = roster->of_pairs ? roster_pair_headings : roster_headings;
	roster->format =
		(struct csv_format){.n = roster_kinds[kind].columns,
				    .encoding = o->encoding,
				    .header_optional = kind == ROSTER_OF_SUBJECTS && !o->columns.n};
	for (size_t c = 0; c < roster->format.n; c++)
		roster->format.columns[c] =
			(struct csv_column){roster->headings[c], roster_requires(roster, c)};
	wrong = headings_choose(&o->columns, roster_kinds[kind].usage, &roster->format,
				roster->chosen);
	if (wrong)
		return wrong;
	if (roster->of_pairs)
		roster_part_judgements(roster);
	if (o->dates && !strcasecmp(o->dates, "dmy"))
		roster->order = DATE_DAY_FIRST;
	else if (o->dates && !strcasecmp(o->dates, "mdy"))
		roster->order = DATE_MONTH_FIRST;
	else if (o->dates)
		return "--dates is dmy (day first) or mdy (month first)";
	return NULL;
}

static void roster_survey_subject(struct roster *roster, const char *subject)
{
	const char *digits = subject + strspn(subject, "0");
	uint64_t number;

	roster->subjects += *subject != '\0';
	if (parse_uint(digits, 1, UINT32_MAX, &number))
		return;
	roster->has_one |= number == 1;
	roster->small += digits == subject && number <= ROSTER_MAX_ROW_NUMBER;
	roster->successors += roster->numbers++ && number == roster->last_number + 1;
	roster->last_number = number;
}

/* The captures of a list of pairs are named after events, and not after people. */
static const char *roster_path_of_subject(const struct roster *roster, const char *const *cells)
{
	return roster->of_pairs ? "" : cells[ROSTER_FILE];
}

static int roster_survey(void *ctx, const struct csv_row *row)
{
	struct roster *roster = ctx;
	static const enum roster_column dated[] = {ROSTER_CAPTURED, ROSTER_EXPIRES, ROSTER_ISSUED,
						   ROSTER_BORN};
	enum date_order order = DATE_UNKNOWN;

	roster->rows++;
	if (row->fault)
		return 0;
	for (size_t i = 0; i < sizeof(dated) / sizeof(dated[0]); i++)
		order |= date_order_of(row->cells[dated[i]]);
	roster->expires_at_times |= date_has_time(row->cells[ROSTER_EXPIRES]);
	roster_survey_subject(roster, row->cells[ROSTER_SUBJECT]);
	subject_damage_survey(&roster->damage, row->cells[ROSTER_SUBJECT],
			      roster_path_of_subject(roster, row->cells));
	if (roster->options->dates || order == DATE_UNKNOWN)
		return 0;
	roster->order |= order;
	if (!roster->order_row)
		roster->order_row = row->number;
	return 0;
}

/*
 * The heading of an unused column that may hold the ids, if the subjects have a vague heading like
 * "ID" or "Ref", which is then in *used. Else NULL.
 */
static const char *roster_find_rival(const struct roster *roster, const char **used)
{
	const char *heading, *rival = NULL;
	int c;

	*used = NULL;
	for (size_t i = 0; (heading = csv_heading(roster->csv, i, &c)); i++) {
		if (c == ROSTER_SUBJECT)
			*used = heading;
		else if (c < 0 && (!rival || strlen(rival) <= strlen("No.")) &&
			 subject_cell_heads_ids(heading))
			rival = heading;
	}
	return !*used || roster->chosen[ROSTER_SUBJECT][0] || strcasestr(*used, "subject") ? NULL
											   : rival;
}

/* Row numbers begin again in each list, and so would join different people. */
static int roster_check_subjects(struct roster *roster, const char *path)
{
	const char *used, *rival = roster_find_rival(roster, &used);
	/* Most of them: the column may also have a total or a remark. */
	const bool counts = 2 * roster->small >= roster->subjects ||
			    (roster->successors && 2 * (roster->successors + 1) > roster->subjects);

	if (!rival || !roster->subjects || !counts)
		return 0;
	snprintf(roster->message, sizeof(roster->message),
		 "%.256s: the column \"%.64s\" looks like row numbers, and \"%.64s\" may have the "
		 "subjects; name the right one, as in --column='subject=%.64s'",
		 path, used, rival, rival);
	return BM_EINVAL;
}

/* The results of pairs can be shown by any column, so all are read. */
static void roster_add_unknown_columns(struct roster *roster)
{
	const char *heading;
	int c;

	for (size_t i = 0;
	     roster->format.n < CSV_MAX_WANTED && (heading = csv_heading(roster->csv, i, &c));
	     i++) {
		const char **names = roster->chosen[roster->format.n];

		if (c >= 0 || !*heading)
			continue;
		names[0] = heading;
		csv_add_column(roster->csv, &roster->format, i, names);
	}
}

int roster_open(const struct cli *cli, const char *path, enum roster_kind kind, struct roster **out)
{
	struct roster *roster = *out = calloc(1, sizeof(*roster));
	struct failure failure = {0};
	int error;

	if (!roster)
		return cli_fail_file(cli, "read the list", BM_ENOMEM);
	roster->options = &cli->options;
	failure.message = roster_read_options(roster, kind);
	if (failure.message)
		return cli_fail(cli, EXIT_USAGE, &failure);
	error = csv_open(path, &roster->format, &roster->csv, roster->message);
	if (error == BM_EINVAL)
		failure.hint = roster->of_pairs
				       ? "--column=capture=HEADING, --column=reference=HEADING and "
					 "--encoding=NAME describe other lists"
				       : "--column=subject=HEADING and --encoding=NAME describe "
					 "other lists";
	if (!error && roster->of_pairs)
		roster_add_unknown_columns(roster);
	if (!error)
		error = csv_each(roster->csv, roster_survey, roster);
	if (!error)
		error = roster_check_subjects(roster, path);
	failure.message = error ? roster->message
				: "nothing was changed: the list has no rows below its header";
	return error || !roster->rows ? cli_fail(cli, EXIT_LOCAL, &failure) : EXIT_DONE;
}

void roster_close(struct roster *roster)
{
	if (roster)
		csv_close(roster->csv);
	free(roster);
}

size_t roster_rows(const struct roster *roster)
{
	return roster->rows;
}

const char *roster_heading(const struct roster *roster, size_t column)
{
	const char *heading;
	int c;

	for (size_t i = 0; (heading = csv_heading(roster->csv, i, &c)); i++) {
		if (c == (int)column)
			break;
	}
	return heading;
}

bool roster_has_expiry(const struct roster *roster)
{
	return roster_heading(roster, ROSTER_EXPIRES);
}

bool roster_has_rival(const struct roster *roster)
{
	const char *used;

	return roster_find_rival(roster, &used);
}

const char *roster_reason(enum roster_fault fault)
{
	static const char *const names[] = {
		[ROSTER_GOOD] = "",
		[ROSTER_ROW_INVALID] = "ROW_INVALID",
		[ROSTER_SUBJECT_MISSING] = "SUBJECT_MISSING",
		[ROSTER_SUBJECT_INVALID] = "SUBJECT_INVALID",
		[ROSTER_DATE_INVALID] = "DATE_INVALID",
		[ROSTER_DATE_AMBIGUOUS] = "DATE_AMBIGUOUS",
	};

	return names[fault];
}

/* Only the first fault of a row is kept. */
__attribute__((format(printf, 3, 4))) static void
roster_refuse(struct roster_row *row, enum roster_fault fault, const char *format, ...)
{
	char text[2 * sizeof(row->message)];
	va_list args;

	if (row->fault)
		return;
	row->fault = fault;
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	text_clean(text, row->message, sizeof(row->message));
}

static void roster_check_subject(const struct roster *roster, struct roster_row *row)
{
	const char *subject = row->plain[ROSTER_SUBJECT];
	char message[sizeof(row->message)];

	if (!*subject && roster->of_pairs)
		return;
	if (!*subject)
		roster_refuse(row, ROSTER_SUBJECT_MISSING, "%s",
			      row->cells->is_cut
				      ? "the row ends before the subject's column; complete or "
					"remove it, and save all rows in one encoding"
				      : "the row has no subject");
	else if (subject_cell_is_spoilt(subject, roster->has_one, message, sizeof(message)) ||
		 (!roster->options->ids_as_listed &&
		  subject_damage_find(&roster->damage, row->written[ROSTER_SUBJECT],
				      roster_path_of_subject(roster, row->written), message,
				      sizeof(message))))
		roster_refuse(row, ROSTER_SUBJECT_INVALID, "%s", message);
}

/* Returns false if the cell is empty, or if the row is refused for it. */
static bool roster_read_date(const struct roster *roster, struct roster_row *row,
			     enum roster_column column, int64_t *seconds)
{
	static const char *const faults[] = {
		[DATE_MALFORMED] = "is not a date; write it as in 2026-01-31",
		[DATE_SHORT_YEAR] = "has no year of four digits; write it as in 2026-01-31",
		[DATE_NO_SUCH_DAY] = "is not a day of the calendar",
		[DATE_AMBIGUOUS] = "may have the day or the month first; give --dates=dmy or mdy",
	};
	const char *text = row->plain[column], *why;
	const enum date_edge end = roster->expires_at_times ? DATE_END : DATE_END_AMONG_DAYS;
	enum date_fault fault;

	if (!*text)
		return false;
	fault = date_parse_as(text, roster->order, column == ROSTER_EXPIRES ? end : DATE_BEGINNING,
			      seconds);
	why = faults[fault];
	if (!why && column == ROSTER_CAPTURED && *seconds > time(NULL) + ROSTER_ZONE_S)
		why = "is in the future";
	else if (!why && (column != ROSTER_BORN || date_local_clock(*seconds) < 0) &&
		 date_is_filler(*seconds))
		why = "stands for a missing date; fill it in, or empty the cell";
	if (why)
		roster_refuse(row,
			      fault == DATE_AMBIGUOUS ? ROSTER_DATE_AMBIGUOUS : ROSTER_DATE_INVALID,
			      "\"%s\" %s", text, why);
	return !why;
}

/* Whether a cell has text on several lines, which its plain spelling would join. */
static bool roster_has_lines(const char *cell)
{
	cell += strspn(cell, "\r\n ");
	cell += strcspn(cell, "\r\n");
	return cell[strspn(cell, "\r\n ")];
}

struct roster_visit {
	const struct roster *roster;
	int (*visit)(void *ctx, const struct roster_row *row);
	void *ctx;
};

static int roster_check_row(void *ctx, const struct csv_row *cells)
{
	const struct roster_visit *v = ctx;
	struct roster_row row = {.number = cells->number, .cells = cells};
	char plain[CSV_MAX_WANTED][SPELLING_MAX];

	if (cells->fault)
		roster_refuse(&row, ROSTER_ROW_INVALID, "%s", csv_fault_text(cells->fault));
	for (int c = 0; c < CSV_MAX_WANTED; c++) {
		row.written[c] = cells->cells[c];
		row.plain[c] = "";
		if (c == ROSTER_FILE || !*cells->cells[c])
			continue;
		if (spelling_plain(cells->cells[c], plain[c], SPELLING_MAX))
			roster_refuse(&row, ROSTER_ROW_INVALID, "the cell \"%s\" is too long",
				      roster_name(v->roster, (size_t)c));
		else
			row.plain[c] = plain[c];
	}
	if (roster_has_lines(row.written[ROSTER_SUBJECT]))
		roster_refuse(&row, ROSTER_ROW_INVALID,
			      "the subject has several lines; give each subject a row");
	/* A report must not pass shifted cells off as a good row. */
	if (row.fault)
		row.plain[ROSTER_SUBJECT] = "";
	roster_check_subject(v->roster, &row);
	row.dated = roster_read_date(v->roster, &row, ROSTER_CAPTURED, &row.captured_s);
	if (!roster_read_date(v->roster, &row, ROSTER_EXPIRES, &row.expires_s) ||
	    row.expires_s >= ROSTER_NEVER_S)
		row.expires_s = 0;
	roster_read_date(v->roster, &row, ROSTER_ISSUED, &row.issued_s);
	roster_read_date(v->roster, &row, ROSTER_BORN, &row.born_s);
	return v->visit(v->ctx, &row);
}

int roster_each(struct roster *roster, int (*visit)(void *ctx, const struct roster_row *row),
		void *ctx)
{
	return csv_each(roster->csv, roster_check_row, &(struct roster_visit){roster, visit, ctx});
}

static void roster_print_columns(const struct roster *roster, const char *name, bool used)
{
	const char *heading;
	char text[400];
	size_t len = 0;
	int c;

	for (size_t i = 0; len < sizeof(text) && (heading = csv_heading(roster->csv, i, &c)); i++) {
		const bool renamed =
			c >= 0 && strcasecmp(heading, roster_name(roster, (size_t)c)) != 0;

		if (*heading && (c >= 0 && c < ROSTER_PAIR_COLUMNS) == used)
			len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s%s%s",
						len ? ", " : "", heading, renamed ? " as " : "",
						renamed ? roster_name(roster, (size_t)c) : "");
	}
	if (len)
		print_fact(name, "%s", text);
	else if (used)
		print_fact(name, "one without a header, as subject");
}

static void roster_print_unused_expiry(const struct roster *roster)
{
	const char *heading;
	int c;

	if (roster->format.columns[ROSTER_EXPIRES].names != roster_headings[ROSTER_EXPIRES] ||
	    roster_has_expiry(roster))
		return;
	for (size_t i = 0; (heading = csv_heading(roster->csv, i, &c)); i++) {
		if (c < 0 && (strcasestr(heading, "expir") || strcasestr(heading, "until")))
			print_fact("check",
				   "if \"%s\" says when to erase a picture, give "
				   "--column='keep-until=%s'",
				   heading, heading);
	}
}

void roster_print(const struct roster *roster)
{
	const char *used, *rival = roster_find_rival(roster, &used);

	roster_print_columns(roster, "columns", true);
	roster_print_columns(roster, roster->of_pairs ? "others" : "not used", false);
	if (rival)
		print_fact("check", "if the subjects are not in \"%s\", give --column='subject=%s'",
			   used, rival);
	roster_print_unused_expiry(roster);
	if (roster->order == DATE_MIXED)
		print_fact("dates", "some rows have the day first, others the month");
	else if (roster->order_row)
		print_fact("dates", "%s first, as row %zu shows",
			   roster->order == DATE_DAY_FIRST ? "day" : "month", roster->order_row);
}
