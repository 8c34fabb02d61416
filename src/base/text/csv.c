#include "csv.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/scratch.h"
#include "csv_shape.h"
#include "encoding.h"
#include "spelling.h"

#define CSV_ROW_BYTES   (256 << 10)
#define CSV_MAX_CELLS   16384 /* as in Excel */
#define CSV_HEADER_ROWS 50    /* in which the header is looked for */
/* Excel shows and saves a longer number as 1.23457E+11. */
#define CSV_SAFE_DIGITS 11

struct csv_record {
	size_t n, len;
	size_t width; /* with the empty cells at its end */
	bool swallows;
	char *cells[CSV_MAX_CELLS];
	char text[CSV_ROW_BYTES];
};

/* Where a table has the format's columns. */
struct csv_layout {
	int at[CSV_MAX_WANTED]; /* -1 for none */
	size_t width;
};

struct csv {
	const char *path;
	const struct csv_format *format;
	char *message;
	FILE *file;
	char separator;
	size_t row, header_row;           /* the latter is 0 without a header */
	long start;                       /* of the row behind the header */
	struct csv_layout first, current; /* a file may have several tables */
	bool is_foreign;                  /* the current table lacks the columns */
	bool after_gap;        /* an empty row or a title came after the last row of cells */
	size_t rows, numbered; /* so far, and those with a digit in a required cell */
	struct csv_record header, record;
};

__attribute__((format(printf, 3, 4))) static int csv_fail(const struct csv *csv, int error,
							  const char *format, ...)
{
	int n = snprintf(csv->message, CSV_MESSAGE_LEN, "%.256s: ", csv->path);
	va_list args;

	va_start(args, format);
	vsnprintf(csv->message + n, CSV_MESSAGE_LEN - (size_t)n, format, args);
	va_end(args);
	return error;
}

/* Whether a spreadsheet would change a text; also behind apostrophes, so that those are kept. */
static bool csv_needs_apostrophe(const char *text)
{
	size_t len;

	text += strspn(text, "'");
	len = strlen(text);
	if (len < 2)
		return false;
	if (strchr("=+-@\t\r", *text))
		return true;
	if (strspn(text, "0123456789") == len)
		return *text == '0' || len > CSV_SAFE_DIGITS;
	return strchr("0123456789.(", *text) && strspn(text, "0123456789.,:/eE+-%() ") == len;
}

void csv_write_text(FILE *out, const char *text, char end)
{
	char marked[SPELLING_MAX + 1];

	if (csv_needs_apostrophe(text) &&
	    snprintf(marked, sizeof(marked), "'%s", text) < (int)sizeof(marked))
		text = marked;
	file_write_csv(out, text, end);
}

/* Without spaces at its ends, and without what keeps it text in a spreadsheet: '007 or ="007". */
static char *csv_unwrap(char *cell)
{
	size_t len;

	cell += strspn(cell, " \t");
	len = strlen(cell);
	while (len && (cell[len - 1] == ' ' || cell[len - 1] == '\t'))
		cell[--len] = '\0';
	if (len > 2 && !strncmp(cell, "=\"", 2) && strchr(cell + 2, '"') == cell + len - 1) {
		cell[len - 1] = '\0';
		return cell + 2;
	}
	return cell + (*cell == '\'' && csv_needs_apostrophe(cell));
}

static bool csv_take(const struct csv *csv, int wanted)
{
	int c = getc_unlocked(csv->file);

	if (c != wanted)
		ungetc(c, csv->file);
	return c == wanted;
}

/* Adds a cell to a record; *end is the character behind it. */
static int csv_read_cell(const struct csv *csv, struct csv_record *r, int *end)
{
	char *cell = r->text + r->len;
	struct csv_quoted shape = {.text = cell, .position = r->n};
	bool quoted, opened;
	int c = EOF;

	while (csv_take(csv, ' '))
		;
	opened = quoted = csv_take(csv, '"');
	while (r->len < CSV_ROW_BYTES && (c = getc_unlocked(csv->file)) != EOF) {
		if (!quoted && (c == csv->separator || c == '\n' || c == '\r'))
			break;
		shape.ends_in_text |= !quoted && c != ' ' && c != '\t';
		if (quoted && c == '"' && !csv_take(csv, '"'))
			quoted = false;
		else
			r->text[r->len++] = (char)c;
	}
	if (quoted)
		return csv_fail(csv, BM_EINVAL,
				"row %zu opens a quotation mark and does not close it", csv->row);
	if (r->len == CSV_ROW_BYTES || r->n == CSV_MAX_CELLS)
		return csv_fail(csv, BM_EINVAL, "row %zu has more than %d KiB or %d cells",
				csv->row, CSV_ROW_BYTES >> 10, CSV_MAX_CELLS);
	r->text[r->len++] = '\0';
	r->swallows |= opened && csv_shape_swallows(&shape, csv->separator, csv->current.width);
	r->cells[r->n++] = csv_unwrap(cell);
	*end = c;
	return 0;
}

/* The next row, without the empty cells at its end. */
static int csv_read_record(struct csv *csv, struct csv_record *r)
{
	int error, end = EOF;

	r->n = r->len = 0;
	r->swallows = false;
	csv->row++;
	do {
		error = csv_read_cell(csv, r, &end);
	} while (!error && end == csv->separator);
	if (end == '\r')
		csv_take(csv, '\n');
	r->width = r->n;
	while (r->n && !*r->cells[r->n - 1])
		r->n--;
	return ferror(csv->file) ? csv_fail(csv, BM_EIO, "cannot be read: %m") : error;
}

static int csv_seek(struct csv *csv, long offset, size_t row)
{
	csv->row = row;
	return fseek(csv->file, offset, SEEK_SET) ? csv_fail(csv, BM_EIO, "cannot be read: %m") : 0;
}

/* The position of a column in the header, or -1; *rival is another one that fits as well, or -1. */
static int csv_locate(const struct csv_record *header, const char *const *names, int *rival)
{
	int found = -1;

	*rival = -1;
	for (size_t k = 0; names[k] && (k != 1 || found < 0); k++) {
		for (int i = 0; i < (int)header->n; i++) {
			if (i != found && spelling_alike(header->cells[i], names[k]))
				*(found < 0 ? &found : rival) = i;
		}
	}
	return found;
}

/*
 * How much the row is like the header: required columns count most. All rows that have every
 * required column are equal, so that a second table does not hide the first.
 */
static size_t csv_rate_header(const struct csv *csv)
{
	size_t score = 0;
	bool complete = true;
	int rival;

	for (size_t c = 0; c < csv->format->n; c++) {
		const struct csv_column *column = &csv->format->columns[c];

		if (csv_locate(&csv->header, column->names, &rival) >= 0)
			score += column->required ? CSV_MAX_WANTED : 1;
		else if (column->required)
			complete = false;
	}
	return 2 * (complete ? CSV_MAX_WANTED * CSV_MAX_WANTED : score) + (csv->header.n > 1);
}

/* Sets separator and header_row to the first row that is most like a header. */
static int csv_find_header(struct csv *csv)
{
	char separator = ',';
	size_t best = 0;

	csv->header_row = 1;
	for (const char *s = CSV_SEPARATORS; *s; s++) {
		if (csv_seek(csv, 0, 0))
			return BM_EIO;
		csv->separator = *s;
		while (csv->row < CSV_HEADER_ROWS && !feof(csv->file) &&
		       !csv_read_record(csv, &csv->header)) {
			const size_t score = csv_rate_header(csv);

			if (score < best || (score == best && csv->row >= csv->header_row))
				continue;
			best = score;
			separator = *s;
			csv->header_row = csv->row;
		}
	}
	csv->separator = separator;
	return csv_seek(csv, 0, 0);
}

static int csv_fail_missing(const struct csv *csv, const char *name)
{
	char seen[256] = "nothing";
	size_t len = 0;

	for (size_t i = 0; i < csv->header.n && len < sizeof(seen); i++)
		len += (size_t)snprintf(seen + len, sizeof(seen) - len, "%s\"%s\"", i ? ", " : "",
					csv->header.cells[i]);
	return csv_fail(csv, BM_EINVAL, "no column has the heading \"%s\"; row %zu has %s", name,
			csv->header_row, seen);
}

static void csv_do_without_header(struct csv *csv)
{
	csv->header.n = csv->header_row = 0;
	csv->start = 0;
	csv->first.width = csv->format->n;
	for (size_t c = 0; c < csv->format->n; c++)
		csv->first.at[c] = (int)c;
}

/*
 * Reads up to the header. A title may have facts, as in "Flight,CX251". Headings with two rows
 * below them are a table, whose rows would be lost.
 */
static int csv_skip_title(struct csv *csv)
{
	const struct csv_record *r = &csv->header;
	size_t width = 0, from = 0, rows = 0;
	int error = csv_read_record(csv, &csv->header);

	for (; !error && csv->row < csv->header_row; error = csv_read_record(csv, &csv->header)) {
		if (r->n > 1 && csv_shape_is_words(r->cells, r->n)) {
			width = r->n;
			from = csv->row;
			rows = 0;
		} else if (!width || r->n != width ||
			   (width == 2 && !csv_shape_has_digit(r->cells[0]))) {
			width = 0;
		} else if (++rows == 2) {
			return csv_fail(csv, BM_EINVAL,
					"row %zu begins a table above the header in row %zu; give "
					"both tables the same headings, or remove one",
					from, csv->header_row);
		}
	}
	return error;
}

static int csv_read_header(struct csv *csv)
{
	int rival, error = csv_find_header(csv);

	if (!error)
		error = csv_skip_title(csv);
	csv->start = ftell(csv->file);
	csv->first.width = csv->header.n;
	for (size_t c = 0; !error && c < csv->format->n; c++) {
		const struct csv_column *column = &csv->format->columns[c];

		csv->first.at[c] = csv_locate(&csv->header, column->names, &rival);
		if (rival >= 0)
			return csv_fail(csv, BM_EINVAL,
					"both \"%s\" and \"%s\" may be the column \"%s\"; give "
					"only one of them that heading",
					csv->header.cells[csv->first.at[c]],
					csv->header.cells[rival], column->names[0]);
		if (csv->first.at[c] >= 0 || !column->required)
			continue;
		if (!csv->format->header_optional || (csv->format->n == 1 && csv->header.n > 1))
			return csv_fail_missing(csv, column->names[0]);
		csv_do_without_header(csv);
		break;
	}
	return error;
}

static int csv_copy(struct csv *csv)
{
	char cause[ENCODING_MESSAGE_LEN];
	FILE *in;
	int error;

	csv->file = scratch_open();
	if (!csv->file)
		return csv_fail(csv, BM_EIO,
				"cannot be copied to a temporary file: %m; set TMPDIR");
	in = fopen(csv->path, "re");
	if (!in)
		return csv_fail(csv, BM_EIO, "cannot be read: %m");
	/* A line is longer than its row, because quotation marks are doubled in it. */
	error = encoding_copy(in, csv->format->encoding, 4 * CSV_ROW_BYTES, csv->file, cause);
	fclose(in);
	if (error == BM_ETOOBIG)
		return csv_fail(csv, BM_EINVAL, "%s; a row has at most %d KiB", cause,
				CSV_ROW_BYTES >> 10);
	return error ? csv_fail(csv, error, "%s", cause) : 0;
}

int csv_open(const char *path, const struct csv_format *format, struct csv **out,
	     char message[CSV_MESSAGE_LEN])
{
	struct csv *csv = calloc(1, sizeof(*csv));
	int error;

	if (!csv) {
		snprintf(message, CSV_MESSAGE_LEN, "%s", bm_error_text(BM_ENOMEM));
		return BM_ENOMEM;
	}
	csv->path = path;
	csv->format = format;
	csv->message = message;
	error = csv_copy(csv);
	if (!error)
		error = csv_read_header(csv);
	if (error) {
		csv_close(csv);
		return error;
	}
	*message = '\0';
	*out = csv;
	return 0;
}

void csv_close(struct csv *csv)
{
	if (csv && csv->file)
		fclose(csv->file);
	free(csv);
}

static bool csv_repeats_header(const struct csv *csv)
{
	bool same = csv->record.n == csv->header.n;

	for (size_t i = 0; same && i < csv->header.n; i++)
		same = spelling_alike(csv->record.cells[i], csv->header.cells[i]);
	return same;
}

/*
 * Whether the record has the headings of the required columns. A row may have such a word, too, as
 * "ID" for a type of document. So it must have no id in the usual place, and two more signs.
 */
static bool csv_is_known_header(const struct csv *csv, struct csv_layout *out)
{
	const struct csv_record *r = &csv->record;
	bool same = true;
	int rival;

	out->width = r->n;
	for (size_t c = 0; c < csv->format->n; c++) {
		const struct csv_column *column = &csv->format->columns[c];
		const int usual = csv->current.at[c];

		out->at[c] = csv_locate(r, column->names, &rival);
		if (rival >= 0 || (column->required && out->at[c] < 0))
			return false;
		if (!column->required)
			continue;
		if (usual < (int)r->n && usual != out->at[c] &&
		    csv_shape_has_digit(r->cells[usual]))
			return false;
		same &= spelling_alike(r->cells[out->at[c]], csv->header.cells[csv->first.at[c]]);
	}
	return same + csv->after_gap + csv_shape_is_words(r->cells, r->n) >= 2;
}

/* Words after a gap begin a table, if the ids had digits or if one of them is a former heading. */
static bool csv_is_foreign_header(const struct csv *csv)
{
	const struct csv_record *r = &csv->record;
	bool known = csv->rows && csv->numbered == csv->rows;

	if (!csv->after_gap || r->n < 2 || !csv_shape_is_words(r->cells, r->n))
		return false;
	for (size_t i = 0; !known && i < r->n && i < csv->header.n; i++)
		known = spelling_alike(r->cells[i], csv->header.cells[i]);
	return known;
}

/* Changes to another table if the record begins one. True if the record is a header to skip. */
static bool csv_follow_header(struct csv *csv)
{
	const struct csv_record *r = &csv->record;
	struct csv_layout layout = csv->first;

	if (!csv->header_row)
		return false;
	if (csv_repeats_header(csv) || ((csv->after_gap || csv_shape_is_words(r->cells, r->n)) &&
					csv_is_known_header(csv, &layout))) {
		csv->current = layout;
		csv->is_foreign = csv->after_gap = false;
		return true;
	}
	csv->is_foreign |= csv_is_foreign_header(csv);
	return false;
}

static enum csv_fault csv_judge_record(const struct csv *csv)
{
	const struct csv_record *r = &csv->record;

	if (csv->is_foreign)
		return CSV_OTHER_TABLE;
	if (r->swallows)
		return CSV_SWALLOWS;
	if (r->n > csv->current.width)
		return CSV_OVERFULL;
	return r->n == 1 && csv_shape_is_unsplit(r->cells[0], csv->current.width) ? CSV_UNSPLIT
										  : CSV_GOOD;
}

static void csv_make_row(struct csv *csv, struct csv_row *row)
{
	const struct csv_record *r = &csv->record;
	bool filled = false, numbered = false;

	*row = (struct csv_row){.number = csv->row, .fault = csv_judge_record(csv)};
	for (size_t c = 0; c < CSV_MAX_WANTED; c++) {
		const int at = c < csv->format->n ? csv->current.at[c] : -1;

		row->cells[c] = at >= 0 && at < (int)r->n ? r->cells[at] : "";
		row->is_cut |= at >= (int)r->width && csv->format->columns[c].required;
		if (*row->cells[c] && csv->format->columns[c].required) {
			filled = true;
			numbered |= csv_shape_has_digit(row->cells[c]);
		}
	}
	/* A single cell may be the title of the next table. */
	if (r->n == 1 && csv->current.width > 1) {
		csv->after_gap |= csv_shape_is_words(r->cells, 1);
		return;
	}
	csv->after_gap = false;
	csv->rows += filled;
	csv->numbered += numbered;
}

int csv_each(struct csv *csv, int (*visit)(void *ctx, const struct csv_row *row), void *ctx)
{
	int error = csv_seek(csv, csv->start, csv->header_row);
	bool is_first = false;

	csv->current = csv->first;
	csv->is_foreign = csv->after_gap = false;
	csv->rows = csv->numbered = 0;
	while (!error && !feof(csv->file)) {
		struct csv_row row;

		error = csv_read_record(csv, &csv->record);
		csv->after_gap |= !csv->record.n;
		if (error || !csv->record.n)
			continue;
		if (csv_follow_header(csv)) {
			is_first = true;
			continue;
		}
		csv_make_row(csv, &row);
		row.is_first = is_first;
		is_first = false;
		error = visit(ctx, &row);
	}
	return error;
}

void csv_add_column(struct csv *csv, struct csv_format *format, size_t at, const char *const *names)
{
	assert(format == csv->format && format->n < CSV_MAX_WANTED);
	csv->first.at[format->n] = (int)at;
	format->columns[format->n++] = (struct csv_column){.names = names};
}

const char *csv_fault_text(enum csv_fault fault)
{
	static const char *const texts[] = {
		[CSV_GOOD] = "",
		[CSV_OVERFULL] = "the row has more cells than the header; put quotation marks "
				 "around a cell that has the separator in it",
		[CSV_SWALLOWS] =
			"a quotation mark has joined the cells or rows up to the next one; "
			"remove ditto marks and other stray quotation marks",
		[CSV_UNSPLIT] = "the row has another separator than the header; use the same one",
		[CSV_OTHER_TABLE] = "the row is in another table with other headings; give both "
				    "tables the same headings, or remove one",
	};

	return texts[fault];
}

const char *csv_heading(const struct csv *csv, size_t at, int *column)
{
	*column = -1;
	for (size_t c = 0; c < csv->format->n; c++) {
		if (csv->first.at[c] == (int)at)
			*column = (int)c;
	}
	return at < csv->header.n ? csv->header.cells[at] : NULL;
}
