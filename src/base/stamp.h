/*
 * Whether a file was renewed: overwritten, replaced, or reached through a changed symbolic link.
 *
 * Thread: any.
 */
#ifndef BASE_STAMP_H
#define BASE_STAMP_H

#include <stdint.h>

/*
 * Identifies one version of a regular file, or of a directory and the files in it; 0 for anything
 * else and for NULL. Get it before reading, so that a change during the read is seen next time.
 */
uint64_t stamp_of_path(const char *path);

#endif
