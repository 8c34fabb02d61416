/*
 * A stream that writes to memory, in place of open_memstream. That one of the GNU C library loses
 * what finds no memory without an error, and its fclose may succeed and leave NULL.
 *
 * Thread: one at a time.  Errors: fclose fails if anything was lost; the text is NULL then.
 * Owns: the text is the caller's to free after fclose.
 */
#ifndef BASE_MEMSTREAM_H
#define BASE_MEMSTREAM_H

#include <stdio.h>

/* NULL when memory is out. fflush and fclose set *text, which ends with a NUL, and *len. */
FILE *memstream_open(char **text, size_t *len);

#endif
