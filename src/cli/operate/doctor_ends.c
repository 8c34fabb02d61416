/* doctor: the service's list of all that ends. */
#include <stdio.h>
#include <string.h>

#include "doctor.h"
#include "roll.h"

/* The first line of each kind is always shown. The server and the CA have lines of their own. */
static bool doctor_always_shows(const json_t *ends, size_t i)
{
	const char *what = roll_text(json_array_get(ends, i), "what");

	while (i && strcmp(roll_text(json_array_get(ends, i - 1), "what"), what) != 0)
		i--;
	return !i && strcmp(what, "server") != 0 && strcmp(what, "ca") != 0;
}

static void doctor_end(struct doctor *d, const json_t *end, bool is_due)
{
	char more[48] = "", when[64];

	if (roll_number(end, "more"))
		snprintf(more, sizeof(more), ", the first of %lld,", roll_number(end, "more") + 1);
	if (json_is_true(json_object_get(end, "ended")))
		snprintf(when, sizeof(when), "ended on %.10s, so", roll_text(end, "date"));
	else
		snprintf(when, sizeof(when), "ends on %.10s, in %lld days; then",
			 roll_text(end, "date"), roll_number(end, "days"));
	doctor_say(d, is_due ? DOCTOR_WARN : DOCTOR_GOOD, "ends", roll_text(end, "command"),
		   "%s %s%s %s %s", roll_text(end, "title"), roll_text(end, "name"), more, when,
		   roll_text(end, "then"));
}

void doctor_ends(struct doctor *d, const json_t *ends)
{
	for (size_t i = 0; i < json_array_size(ends); i++) {
		const json_t *end = json_array_get(ends, i);
		const bool is_due = json_is_true(json_object_get(end, "due"));

		if (is_due || doctor_always_shows(ends, i))
			doctor_end(d, end, is_due);
	}
}
