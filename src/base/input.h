/*
 * Opens the files that users name. A command also reads a pipe, such as /dev/stdin or <(...). A
 * server refuses one, because it would wait for the pipe's writer.
 *
 * Thread: any, but input_refuse_pipes only before other threads start.  Errors: errno; it is EISDIR
 * for a folder, and ESPIPE for a pipe, socket or device that is refused.
 */
#ifndef BASE_INPUT_H
#define BASE_INPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

/* From now on, this process opens only regular files here, and never waits for that. */
void input_refuse_pipes(void);
/* Returns whether this process refuses the file for its kind. Ask before a library opens it. */
bool input_is_refused(const char *path);
/* Returns a descriptor for reading, or -1. */
int input_open(const char *path);
/* Returns a stream for reading, or NULL. */
FILE *input_open_stream(const char *path);
/*
 * Returns a descriptor of a regular file, or -1. For a pipe, that is a copy in memory, and errno is
 * EFBIG if the pipe has more than max bytes. The copy stays until the process ends, so that a
 * command can read the same name again, from one thread at a time.
 */
int input_open_whole(const char *path, size_t max);
/* Like strerror, but explains ESPIPE. */
const char *input_strerror(int cause);

#endif
