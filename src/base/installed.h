/*
 * Files that are installed or built with the running program.
 *
 * Thread: any.  Errors: none.  Owns: nothing.
 */
#ifndef BASE_INSTALLED_H
#define BASE_INSTALLED_H

#include <limits.h>
#include <stdbool.h>

/* Finds the real path of PLACE/NAME, which begins at the program's folder. */
bool installed_find(const char *place, const char *name, char out[PATH_MAX]);
/* Finds another program of the project. If there is none, out is the folder of the running one. */
bool installed_find_program(const char *name, char out[PATH_MAX]);

#endif
