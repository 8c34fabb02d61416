/*
 * When a picture was taken, by its EXIF data. The command line has no sandbox and so links no
 * picture library: this reads two tags, and decodes nothing.
 */
#ifndef CLI_IMPORT_TAKEN_H
#define CLI_IMPORT_TAKEN_H

#include <stdbool.h>

#include "base/bytes.h"

/* DateTimeOriginal with OffsetTimeOriginal, as Unix time; false where the file has none. */
bool taken_at(struct bytes file, int64_t *seconds);

#endif
