/*
 * Text files in the encodings in which editors and spreadsheets save them.
 *
 * Thread: any.  Errors: BM_EINVAL, BM_ETOOBIG and BM_EIO, with a message.  Owns: nothing.
 */
#ifndef BASE_TEXT_ENCODING_H
#define BASE_TEXT_ENCODING_H

#include <stdio.h>

#include "biomatch/error.h"

#define ENCODING_MESSAGE_LEN 192

/*
 * Copies a text as UTF-8, without its byte order mark. The encoding is a name that iconv(1) knows.
 * If it is NULL, the mark names it, or else it is UTF-8. A line of more than line_max bytes is
 * refused at once, so that an endless one does not fill the disk.
 */
int encoding_copy(FILE *in, const char *encoding, size_t line_max, FILE *out,
		  char message[ENCODING_MESSAGE_LEN]) BM_MUST_CHECK;

#endif
