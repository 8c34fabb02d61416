/*
 * Whole files and whole reads.
 *
 * Thread: any.  Errors: BM_EIO, BM_ENOMEM, BM_EINVAL (too long); errno is kept
 * for the caller's message.
 */
#ifndef BASE_FILE_H
#define BASE_FILE_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/stat.h>

#include "biomatch/error.h"

/* Writes DIR/NAME and returns out. If that is too long, out is empty, and so names no file. */
char *file_join(char out[PATH_MAX], const char *dir, const char *name);
/* The result is valid until the end of the caller's block. */
#define PATH_IN(dir, name) file_join((char[PATH_MAX]){0}, dir, name)

/*
 * Reads a file of at most max bytes into *data, which the caller frees; a NUL
 * stands behind the last byte. BM_EINVAL when it is longer, or a folder. input.h
 * says who may read a pipe.
 */
int file_read(const char *path, size_t max, uint8_t **data, size_t *len) BM_MUST_CHECK;
/*
 * Reads a secret of exactly len bytes into out. BM_EINVAL when the file has
 * another length, or can be read or written by anyone but its owner; a file of
 * root's may be readable by the group through which a service gets it.
 */
int file_read_secret(const char *path, uint8_t *out, size_t len) BM_MUST_CHECK;
/* Returns whether file_read_secret would refuse a file for its mode. */
bool file_is_exposed(const struct stat *st);
/*
 * BM_EINVAL with errno EPERM for a file that others than its owner may read or write, but for the
 * group that may read a file of root's; BM_EIO.
 */
int file_check_secret(const char *path) BM_MUST_CHECK;
/* Writes a new file with this mode; BM_EIO with errno EEXIST when it is there. */
int file_write_new(const char *path, const void *data, size_t len, unsigned mode) BM_MUST_CHECK;
/* Returns BM_EIO, with errno, if file_write_new would not be able to make this file. */
int file_check_new(const char *path) BM_MUST_CHECK;
/* Makes or replaces a file as a whole: whoever opens it finds the old content or the new one. */
int file_replace(const char *path, const void *data, size_t len, unsigned mode) BM_MUST_CHECK;
/* After a change of its entries: the directory of a file, on disk. */
int file_sync_directory(const char *path) BM_MUST_CHECK;
/*
 * Replaces a secret as a whole, and overwrites the former one where it was, as far as the file
 * system does that in place.
 */
int file_replace_secret(const char *path, const void *data, size_t len) BM_MUST_CHECK;
/* Reads or writes all of len bytes on a descriptor; end of file is BM_EIO. */
int file_read_full(int fd, void *data, size_t len) BM_MUST_CHECK;
int file_write_full(int fd, const void *data, size_t len) BM_MUST_CHECK;
/*
 * Sends a file's new pages to the disk, after waiting for those of the call before. Otherwise the
 * kernel writes a long file in bursts, and the daemon's commits wait behind each burst. This makes
 * nothing durable. Pipes and devices are left alone.
 */
int file_write_behind(int fd) BM_MUST_CHECK;
/*
 * file_write_full for a part of a long file, with file_write_behind after every 256 KiB. It fails
 * with ENOSPC before the file reaches a store's reserve (disk.h).
 */
int file_write_part(int fd, const void *data, size_t len) BM_MUST_CHECK;
/* Writes a field of CSV (RFC 4180), and end behind it. A formula gets an apostrophe in front. */
void file_write_csv(FILE *out, const char *field, char end);

#endif
