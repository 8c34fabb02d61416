/*
 * A line: cases in the order of a time. It is a sorted array with room at both ends, because cases
 * mostly arrive at the back and leave at the front. A line of all zeros is empty.
 */
#ifndef SERVICE_CASES_LINE_H
#define SERVICE_CASES_LINE_H

#include "cases.h"

struct line_place {
	int64_t ms;
	char id[CASE_ID_LEN + 1];
	int64_t value; /* the caller's; it does not affect the order */
};

struct line {
	struct line_place *places;
	size_t begin, end, room;
};

int line_compare(const struct line_place *a, const struct line_place *b);
/* Returns the index of the first place after this one, or line->end. */
size_t line_after(const struct line *line, const struct line_place *place);
/* Returns NULL if the line lacks the place. */
struct line_place *line_find(const struct line *line, const struct line_place *place);
/* Adds a place, or replaces its value. */
int line_put(struct line *line, const struct line_place *place) BM_MUST_CHECK;
void line_remove(struct line *line, const struct line_place *place);
/* Removes the places up to a time. */
void line_trim(struct line *line, int64_t ms);
void line_deinit(struct line *line);

#endif
