/* The subject that a file's name stands for, if each file of a folder is a person. */
#ifndef CLI_IMPORT_FLAT_H
#define CLI_IMPORT_FLAT_H

#include <stdbool.h>

#include "inventory.h"

/* Returns the length of the name without its extension. E1001.jpg.jpg loses both. */
int flat_subject_len(const char *file);
/*
 * Finds out whether the name is one that systems give to a copy, such as "E1001 (2).jpg". As a
 * person of its own, that face would stay when E1001 is erased.
 */
int flat_is_copy(struct inventory *inventory, const char *file, bool *out) BM_MUST_CHECK;

#endif
