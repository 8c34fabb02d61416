/* Gives a new store the pages of another machine: LMDB takes their size from an existing file. */
#ifndef TESTS_LMDB_META_H
#define TESTS_LMDB_META_H

#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

/* One of the two pages with which an empty LMDB file begins. */
static inline void lmdb_write_meta(int fd, uint64_t number, uint64_t size)
{
	const uint64_t words[19] = {
		[0] = number,
		[1] = 8 << 16,                  /* the kind of page */
		[2] = UINT64_C(0x1BEEFC0DE),    /* version and magic */
		[4] = 1 << 20,                  /* the size of the map */
		[5] = size | UINT64_C(8) << 32, /* the table of free pages */
		[10] = UINT64_MAX,              /* it has no root */
		[16] = UINT64_MAX,              /* nor has the main table */
		[17] = 1,                       /* the last page */
	};

	if (pwrite(fd, words, sizeof(words), (off_t)(number * size)) != sizeof(words) ||
	    ftruncate(fd, (off_t)(2 * size)))
		abort();
}

static inline void lmdb_write_metas(int fd, uint64_t page_size)
{
	lmdb_write_meta(fd, 0, page_size);
	lmdb_write_meta(fd, 1, page_size);
}

#endif
