/*
 * Temporary files without a name, in TMPDIR or /tmp: nothing is left of them however a program
 * ends.
 *
 * Thread: any.  Errors: NULL with errno.  Owns: the caller closes the file.
 */
#ifndef BASE_SCRATCH_H
#define BASE_SCRATCH_H

#include <stdio.h>

FILE *scratch_open(void);

#endif
