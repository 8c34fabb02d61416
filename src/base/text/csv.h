/*
 * Tables as spreadsheets save and open them (RFC 4180 and its dialects).
 *
 * The reader finds the separator (comma, semicolon, tab, bar) and the header, which may be below a
 * title. It skips empty rows, reads a further table by its own header, and trims cells. It marks
 * rows whose cells cannot be trusted. It reads from a temporary copy, so memory does not grow with
 * the file, and the file may be a pipe or change meanwhile.
 *
 * Thread: one at a time.  Errors: BM_EINVAL, BM_EIO, BM_ENOMEM, with a message that names the file.
 * Owns: the texts of a row, until the visitor returns.
 */
#ifndef BASE_TEXT_CSV_H
#define BASE_TEXT_CSV_H

#include <stdbool.h>
#include <stdio.h>

#include "biomatch/error.h"

#define CSV_MESSAGE_LEN 768
#define CSV_MAX_WANTED  64
/* Excel reads a file as UTF-8 only if it begins with this. */
#define CSV_BYTE_ORDER_MARK "\xef\xbb\xbf"

struct csv_column {
	/* Its headings, ending with NULL; see spelling_alike. The first one wins over the others.
	 */
	const char *const *names;
	bool required;
};

struct csv_format {
	struct csv_column columns[CSV_MAX_WANTED];
	size_t n;
	const char *encoding; /* see encoding_copy */
	/* Without a header, the table has only these columns, in this order. */
	bool header_optional;
};

enum csv_fault {
	CSV_GOOD,
	CSV_OVERFULL,    /* it has more cells than the header: they may be shifted */
	CSV_SWALLOWS,    /* stray quotation marks have joined cells or rows */
	CSV_UNSPLIT,     /* it has another separator */
	CSV_OTHER_TABLE, /* it belongs to a table whose header lacks the columns */
};

struct csv_row {
	size_t number;                     /* as a spreadsheet shows it */
	const char *cells[CSV_MAX_WANTED]; /* of the format's columns; "" for none */
	enum csv_fault fault;
	bool is_cut;   /* it ends before a required column, without the separators of empty cells */
	bool is_first; /* behind the header of a further table */
};

struct csv;

/* Borrows path, format and message until csv_close. */
int csv_open(const char *path, const struct csv_format *format, struct csv **out,
	     char message[CSV_MESSAGE_LEN]) BM_MUST_CHECK;
void csv_close(struct csv *csv);
/* Visits all rows from the first, until visit returns an error, which is returned. */
int csv_each(struct csv *csv, int (*visit)(void *ctx, const struct csv_row *row),
	     void *ctx) BM_MUST_CHECK;
/* Adds the column at a position of the header to the table's format, which must have room. */
void csv_add_column(struct csv *csv, struct csv_format *format, size_t at,
		    const char *const *names);
/* What is wrong with a row, and what to do. */
const char *csv_fault_text(enum csv_fault fault);
/* The heading at a position, NULL behind the last; *column is the format's, or -1 if it is not
 * used. */
const char *csv_heading(const struct csv *csv, size_t at, int *column);

/*
 * Writes a cell that must stay text, and end behind it. What a spreadsheet would turn into a
 * formula, a date or another number gets an apostrophe in front, which the reader removes.
 */
void csv_write_text(FILE *out, const char *text, char end);

#endif
