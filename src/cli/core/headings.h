/* The option --column=NAME=HEADING, for every command that reads a list. */
#ifndef CLI_CORE_HEADINGS_H
#define CLI_CORE_HEADINGS_H

#include "base/text/csv.h"
#include "cli/cli.h"

/*
 * Gives the format's columns the chosen headings. NAME is a column's first heading, and an empty
 * HEADING turns an optional column off. The format then points into `chosen`, which has a row for
 * each column. Returns NULL, or what is wrong: `usage` for a choice that fits no column.
 */
const char *headings_choose(const struct list *choices, const char *usage,
			    struct csv_format *format, const char *chosen[][2]);

#endif
