/*
 * The option -h, as another name for argp's own --help and -?.
 *
 * Thread: one at a time.  Errors: none; -h ends the process.  Owns: nothing.
 */
#ifndef BASE_SHORT_HELP_H
#define BASE_SHORT_HELP_H

#include <argp.h>

/* Give these to a program's struct argp as its children. */
extern const struct argp_child short_help_children[];

#endif
