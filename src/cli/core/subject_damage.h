/*
 * Finds the ids of a list that a spreadsheet has changed into other plausible ids: numbers that
 * have lost zeros or digits, and dates. The evidence is the row's own path, which still has the id
 * as it was, and the other rows. A file's number may fit an id by chance, so it counts only if the
 * other files with such numbers are named after their ids, too.
 */
#ifndef CLI_SUBJECT_DAMAGE_H
#define CLI_SUBJECT_DAMAGE_H

#include <stdbool.h>
#include <stddef.h>

/* Longer numbers in a path are not compared. */
#define SUBJECT_DAMAGE_DIGITS 32

/* Zeroed, it has seen no row. */
struct subject_damage {
	/* By the length of a name in the path: the rows whose id is a changed form of that name, */
	size_t changed[SUBJECT_DAMAGE_DIGITS + 1];
	/* and those whose id has nothing to do with the path. Names that may be dates count as 0.
	 */
	size_t apart[SUBJECT_DAMAGE_DIGITS + 1];
	/* The digits that the ids have beyond a spreadsheet's 15, and the zeros among those. */
	size_t excess, excess_zeros;
};

/* Learns from one row. The path is "" if the list has no files. */
void subject_damage_survey(struct subject_damage *list, const char *id, const char *path);
/* After the survey of all rows: returns whether the id is damaged. message then has the cause. */
bool subject_damage_find(const struct subject_damage *list, const char *id, const char *path,
			 char *message, size_t room);

#endif
