#include "csv_shape.h"

#include <fnmatch.h>
#include <string.h>

/* The separators in a line. A space behind one shows a sentence or an address. */
static size_t csv_shape_count(const char *line, char separator)
{
	const size_t len = strcspn(line, "\r\n");
	size_t n = 0;

	for (size_t i = 0; i < len; i++)
		n += line[i] == separator && line[i + 1] != ' ';
	return n;
}

/* Each of two ditto marks is a whole cell. */
static bool csv_shape_is_ditto(const struct csv_quoted *cell, char separator)
{
	const char *first = cell->text + strspn(cell->text, " "), *end = first + strlen(first);

	while (end > first && end[-1] == ' ')
		end--;
	if (end == first || (*first != separator && *first != '\n' && *first != '\r'))
		return false;
	return end[-1] == separator || (!cell->position && (end[-1] == '\n' || end[-1] == '\r'));
}

bool csv_shape_swallows(const struct csv_quoted *cell, char separator, size_t width)
{
	const char *line = cell->text + strcspn(cell->text, "\r\n");

	if (csv_shape_is_ditto(cell, separator) || (*line && cell->ends_in_text))
		return true;
	/* Without the marks, the first line would be a whole row, and so would a further one. */
	if (!*line || cell->position + csv_shape_count(cell->text, separator) + 1 != width)
		return false;
	while (*(line += strspn(line, "\r\n"))) {
		if (csv_shape_count(line, separator) + 1 == width)
			return true;
		if (!strpbrk(line, "\r\n"))
			return cell->position && csv_shape_count(line, separator) == cell->position;
		line += strcspn(line, "\r\n");
	}
	return false;
}

bool csv_shape_is_unsplit(const char *cell, size_t width)
{
	for (const char *s = CSV_SEPARATORS; width > 1 && *s; s++) {
		if (csv_shape_count(cell, *s) + 1 == width)
			return true;
	}
	return false;
}

bool csv_shape_has_digit(const char *text)
{
	return strpbrk(text, "0123456789");
}

bool csv_shape_is_words(char *const *cells, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (!*cells[i] || csv_shape_has_digit(cells[i]) ||
		    !fnmatch("*.[a-z][a-z][a-z]?([a-z])", cells[i], FNM_EXTMATCH | FNM_CASEFOLD))
			return false;
	}
	return true;
}
