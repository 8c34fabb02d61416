/* Reads the daemon's table of the estate, which is the page /estate, and a part of /status. */
#ifndef CLI_ROLL_H
#define CLI_ROLL_H

#include <jansson.h>

/* Returns "" if the row lacks the field. */
static inline const char *roll_text(const json_t *row, const char *name)
{
	const char *text = json_string_value(json_object_get(row, name));

	return text ? text : "";
}

/* Returns 0 if the row lacks the field. */
static inline long long roll_number(const json_t *row, const char *name)
{
	const double number = json_number_value(json_object_get(row, name));

	return number > 0 && number < 1e15 ? (long long)number : 0;
}

#endif
