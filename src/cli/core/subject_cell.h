/* What the cells and headings of a list say about its subject ids. Texts are in plain spelling. */
#ifndef CLI_SUBJECT_CELL_H
#define CLI_SUBJECT_CELL_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Whether a program has left this text in place of an id, so that many people would become one
 * subject under it. message then says what to do. An id 0 is real where the ids count from there.
 */
bool subject_cell_is_spoilt(const char *id, bool zero_is_real, char *message, size_t room);
/* Whether a column of this heading may hold a person's id, as "HKID" or "Passport No" does. */
bool subject_cell_heads_ids(const char *heading);

#endif
