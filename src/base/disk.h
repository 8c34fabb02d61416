/*
 * The part of a disk that a store reserves for decisions, and that long files must leave free.
 *
 * Thread: any; disk_name_store before other threads start.
 * Errors: BM_EIO with errno, which is ENOSPC if the room is lacking.
 */
#ifndef BASE_DISK_H
#define BASE_DISK_H

#include <stddef.h>
#include <stdint.h>

#include "biomatch/error.h"

#define DISK_MOST_RESERVED ((uint64_t)1 << 30)
/* Explains ENOSPC to an operator who still sees free space. */
#define DISK_FULL_TEXT                                                                             \
	"No space left on device, apart from a store's reserve for decisions; free some space, "   \
	"or use another disk"

static inline uint64_t disk_reserve(uint64_t size)
{
	return size / 8 < DISK_MOST_RESERVED ? size / 8 : DISK_MOST_RESERVED;
}

/* Long files leave the reserve free, and a quarter more, so that enrolments continue, too. */
static inline uint64_t disk_left_by_files(uint64_t size)
{
	return disk_reserve(size) + disk_reserve(size) / 4;
}

/* Limits the checks below to the disk of this directory. Without it, any disk may hold a store. */
void disk_name_store(const char *dir);
/*
 * Checks that len more bytes leave disk_left_by_files free. fd is a file or directory on the disk;
 * pipes and devices always have room.
 */
int disk_check_room(int fd, size_t len) BM_MUST_CHECK;
int disk_check_room_in(const char *dir, size_t len) BM_MUST_CHECK;

#endif
