/* Signs by which the reader of tables recognises rows that are not what they seem. */
#ifndef BASE_TEXT_CSV_SHAPE_H
#define BASE_TEXT_CSV_SHAPE_H

#include <stdbool.h>
#include <stddef.h>

#define CSV_SEPARATORS "\t;,|"

/* A cell in quotation marks, as it was written. */
struct csv_quoted {
	const char *text;
	size_t position;   /* cells before it */
	bool ends_in_text; /* the cell continues behind its closing mark */
};

/*
 * Whether the marks around a cell are two stray ones, such as ditto marks, that have swallowed the
 * cells between them. The table has width columns.
 */
bool csv_shape_swallows(const struct csv_quoted *cell, char separator, size_t width);
/* Whether the only cell of a row is a whole row with another separator. */
bool csv_shape_is_unsplit(const char *cell, size_t width);
bool csv_shape_has_digit(const char *text);
/* Whether cells may be headings: each is filled, and none has a digit or is a file's name. */
bool csv_shape_is_words(char *const *cells, size_t n);

#endif
