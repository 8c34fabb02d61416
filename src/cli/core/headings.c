#include "headings.h"

#include <string.h>

/* Returns the column that a choice names, or format->n. */
static size_t headings_find(const struct csv_format *format, const char *choice)
{
	const size_t len = strcspn(choice, "=");

	for (size_t c = 0; choice[len] && c < format->n; c++) {
		const char *name = *format->columns[c].names;

		if (name && strlen(name) == len && !strncasecmp(choice, name, len))
			return c;
	}
	return format->n;
}

const char *headings_choose(const struct list *choices, const char *usage,
			    struct csv_format *format, const char *chosen[][2])
{
	const struct csv_format usual = *format;

	for (size_t i = 0; i < choices->n; i++) {
		const size_t c = headings_find(&usual, choices->items[i]);
		const char *heading;

		if (c == usual.n)
			return usage;
		if (format->columns[c].names == chosen[c])
			return "--column gives one NAME two headings; give it once";
		heading = choices->items[i] + strlen(*usual.columns[c].names) + 1;
		if (!*heading && usual.columns[c].required)
			return usage;
		chosen[c][0] = *heading ? heading : NULL;
		chosen[c][1] = NULL;
		format->columns[c] = (struct csv_column){chosen[c], *heading != '\0'};
	}
	return NULL;
}
