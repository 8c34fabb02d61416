/*
 * When a picture was taken, by its EXIF or XMP data. The command line has no sandbox and so links
 * no picture library: this reads a few tags, and decodes nothing.
 */
#ifndef CLI_IMPORT_TAKEN_H
#define CLI_IMPORT_TAKEN_H

#include <stdbool.h>

#include "base/bytes.h"

/* As Unix time; false if the file has none, or that of a clock that was never set. */
bool taken_at(struct bytes file, int64_t *seconds);

#endif
