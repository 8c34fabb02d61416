/*
 * The tags of Exif, which are the entries of a TIFF file's directories. This reader allocates and
 * decodes nothing, because the import runs it outside the sandbox, in a process that holds a key.
 *
 * `tiff` begins with the TIFF header, and a directory is an offset from there. Whatever is missing,
 * damaged or beyond the end is returned as 0, and directory 0 has no tags.
 *
 * Thread: any.  Errors: none.  Owns: nothing.
 */
#ifndef BASE_EXIF_TAGS_H
#define BASE_EXIF_TAGS_H

#include "bytes.h"

size_t exif_first_directory(struct bytes tiff);
/* Returns the place that a tag points to: a directory, or a value of more than four bytes. */
size_t exif_get_offset(struct bytes tiff, size_t directory, unsigned tag);
/* Returns a short, or the byte or long that some writers store in its place. */
uint32_t exif_get_integer(struct bytes tiff, size_t directory, unsigned tag);
double exif_get_fraction(struct bytes tiff, size_t directory, unsigned tag);

#endif
