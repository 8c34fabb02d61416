/*
 * Temporary files without a name, in TMPDIR or /tmp: nothing is left of them however a program
 * ends.
 *
 * Thread: any.  Errors: NULL with errno.  Owns: the caller closes the file.
 */
#ifndef BASE_SCRATCH_H
#define BASE_SCRATCH_H

#include <stdio.h>

#include "biomatch/error.h"

FILE *scratch_open(void);
/* These two use the file at a place, past its buffer. They return BM_EIO with errno. */
int scratch_read(FILE *file, void *data, size_t len, off_t at) BM_MUST_CHECK;
int scratch_write(FILE *file, const void *data, size_t len, off_t at) BM_MUST_CHECK;

#endif
