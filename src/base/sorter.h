/*
 * Sorts more values than the memory holds, by keys of one length. Values with the same key keep
 * their order. Sorted runs go to a file without a name, encrypted under a key that is in memory
 * only. Each byte is written once and read once. The memory grows with the square root of the
 * total: 70 MB for 17 GB.
 *
 * Thread: one at a time.
 * Errors: BM_ENOMEM, BM_EIO with errno, BM_EFULL before the file takes the last 2 GiB (or the last
 * quarter) of its disk.
 * Owns: its buffers, which are wiped.
 */
#ifndef BASE_SORTER_H
#define BASE_SORTER_H

#include <stdbool.h>

#include "bytes.h"

#define SORTER_KEY_LEN 32

struct sorter;

/* The file is made in $TMPDIR, or in dir if that is not set. Borrows dir. */
int sorter_open(const char *dir, struct sorter **out) BM_MUST_CHECK;
void sorter_close(struct sorter *sorter);
/* Adds a value that consists of n parts. */
int sorter_add(struct sorter *sorter, const uint8_t key[SORTER_KEY_LEN], const struct bytes *parts,
	       size_t n) BM_MUST_CHECK;
/*
 * Returns the next value and its key, or *key NULL at the end. Both are valid until the next call.
 * Nothing can be added after the first call.
 */
int sorter_next(struct sorter *sorter, const uint8_t **key, struct bytes *value) BM_MUST_CHECK;

#endif
