#include "csv.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/scratch.h"
#include "encoding.h"
#include "spelling.h"

#define CSV_ROW_BYTES   (256 << 10)
#define CSV_MAX_CELLS   16384 /* as in Excel */
#define CSV_HEADER_ROWS 50    /* in which the header is looked for */
#define CSV_SEPARATORS  "\t;,|"
/* Excel shows and saves a longer number as 1.23457E+11. */
#define CSV_SAFE_DIGITS 11

struct csv_record {
	size_t n, len;
	char *cells[CSV_MAX_CELLS];
	char text[CSV_ROW_BYTES];
};

struct csv {
	const char *path;
	const struct csv_format *format;
	char *message;
	FILE *file;
	char separator;
	size_t row, header_row; /* the latter is 0 without a header */
	long start;             /* of the row behind the header */
	int at[CSV_MAX_WANTED]; /* the position of each column; -1 for none */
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
	bool quoted;
	int c = EOF;

	while (csv_take(csv, ' '))
		;
	quoted = csv_take(csv, '"');
	while (r->len < CSV_ROW_BYTES && (c = getc_unlocked(csv->file)) != EOF) {
		if (!quoted && (c == csv->separator || c == '\n' || c == '\r'))
			break;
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
	r->cells[r->n++] = csv_unwrap(cell);
	*end = c;
	return 0;
}

/* The next row, without the empty cells at its end. */
static int csv_read_record(struct csv *csv, struct csv_record *r)
{
	int error, end = EOF;

	r->n = r->len = 0;
	csv->row++;
	do {
		error = csv_read_cell(csv, r, &end);
	} while (!error && end == csv->separator);
	if (end == '\r')
		csv_take(csv, '\n');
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

/* How much the row is like the header: required columns count most. */
static size_t csv_rate_header(const struct csv *csv)
{
	size_t score = 0;
	int rival;

	for (size_t c = 0; c < csv->format->n; c++) {
		const struct csv_column *column = &csv->format->columns[c];

		if (csv_locate(&csv->header, column->names, &rival) >= 0)
			score += column->required ? CSV_MAX_WANTED : 1;
	}
	return 2 * score + (csv->header.n > 1);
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
	for (size_t c = 0; c < csv->format->n; c++)
		csv->at[c] = (int)c;
}

static int csv_read_header(struct csv *csv)
{
	int rival, error = csv_find_header(csv);

	while (!error && csv->row < csv->header_row)
		error = csv_read_record(csv, &csv->header);
	csv->start = ftell(csv->file);
	for (size_t c = 0; !error && c < csv->format->n; c++) {
		const struct csv_column *column = &csv->format->columns[c];

		csv->at[c] = csv_locate(&csv->header, column->names, &rival);
		if (rival >= 0)
			return csv_fail(csv, BM_EINVAL,
					"both \"%s\" and \"%s\" may be the column \"%s\"; give "
					"only one of them that heading",
					csv->header.cells[csv->at[c]], csv->header.cells[rival],
					column->names[0]);
		if (csv->at[c] >= 0 || !column->required)
			continue;
		if (!csv->format->header_optional)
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
	error = encoding_copy(in, csv->format->encoding, csv->file, cause);
	fclose(in);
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

int csv_each(struct csv *csv, int (*visit)(void *ctx, const struct csv_row *row), void *ctx)
{
	const size_t width = csv->header_row ? csv->header.n : csv->format->n;
	const struct csv_record *r = &csv->record;
	int error = csv_seek(csv, csv->start, csv->header_row);

	while (!error && !feof(csv->file)) {
		struct csv_row row;

		error = csv_read_record(csv, &csv->record);
		if (error || !r->n || csv_repeats_header(csv))
			continue;
		row = (struct csv_row){.number = csv->row, .overfull = r->n > width};
		for (size_t c = 0; c < csv->format->n; c++)
			row.cells[c] = csv->at[c] >= 0 && csv->at[c] < (int)r->n
					       ? r->cells[csv->at[c]]
					       : "";
		error = visit(ctx, &row);
	}
	return error;
}

const char *csv_heading(const struct csv *csv, size_t at, int *column)
{
	*column = -1;
	for (size_t c = 0; c < csv->format->n; c++) {
		if (csv->at[c] == (int)at)
			*column = (int)c;
	}
	return at < csv->header.n ? csv->header.cells[at] : NULL;
}
