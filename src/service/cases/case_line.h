/*
 * A line: cases in the order of a time. It is a sorted array with room at both ends, because cases
 * mostly arrive at the back and leave at the front. A line of all zeros is empty.
 */
#ifndef SERVICE_CASES_CASE_LINE_H
#define SERVICE_CASES_CASE_LINE_H

#include "cases.h"

struct case_place {
	int64_t ms;
	char id[CASE_ID_LEN + 1];
	/* The rest is the caller's, and does not affect the order. */
	int64_t value, until_ms;
	uint64_t mark;
};

struct case_line {
	struct case_place *places;
	size_t begin, end, room;
};

int case_line_compare(const struct case_place *a, const struct case_place *b);
/* Returns the index of the first place after this one, or line->end. */
size_t case_line_after(const struct case_line *line, const struct case_place *place);
/* Returns NULL if the line lacks the place. */
struct case_place *case_line_find(const struct case_line *line, const struct case_place *place);
/* Adds a place, or replaces its value. */
int case_line_put(struct case_line *line, const struct case_place *place) BM_MUST_CHECK;
void case_line_remove(struct case_line *line, const struct case_place *place);
/* Removes the places up to a time. */
void case_line_trim(struct case_line *line, int64_t ms);
void case_line_deinit(struct case_line *line);

#endif
