#include "room.h"

#include <errno.h>
#include <sys/resource.h>
#include <sys/statvfs.h>

#include "base/disk.h"
#include "env.h"
#include "free_list.h"

/* Free pages are counted up to twice the reserve, so a long free list does not slow a commit. */
#define MOST_COUNTED (2 * DISK_MOST_RESERVED / 4096)
/* More than one commit of decisions adds to the file. */
#define MOST_LAST ((uint64_t)4 << 20)

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static struct db_space space_of(uint64_t size, uint64_t left)
{
	uint64_t reserve = disk_reserve(size);

	return (struct db_space){
		.left = left, .reserve = reserve, .last = least(reserve / 2, MOST_LAST)};
}

struct room_count {
	struct env_readers readers;
	uint64_t *pages;
};

static int room_count_entry(void *ctx, const struct free_entry *entry)
{
	const struct room_count *count = ctx;

	if (entry->txn >= count->readers.oldest)
		return FREE_LIST_ENOUGH;
	*count->pages += entry->n;
	return *count->pages < MOST_COUNTED ? 0 : FREE_LIST_ENOUGH;
}

/* Counts the pages that can be used again, because no reader still sees what was on them. */
static int count_free(struct db *db, uint64_t *pages)
{
	struct room_count count = {.pages = pages};
	struct forest state;
	MDB_txn *txn;
	int rc = mdb_txn_begin(db->env, NULL, MDB_RDONLY, &txn);

	if (rc)
		return rc;
	state = env_forest(db, txn);
	rc = env_list_readers(db->env, &count.readers);
	if (!rc)
		rc = free_list_each(&state, 0, FREE_ONLY_COUNTS, room_count_entry, &count);
	mdb_txn_abort(txn);
	return fault_of_free_list(db, rc);
}

/* A limit on the size of files ends a file as a full disk does. */
static int measure_disk(int dir_fd, uint64_t used, uint64_t *size, uint64_t *left)
{
	struct rlimit file;
	struct statvfs fs;

	if (fstatvfs(dir_fd, &fs) || getrlimit(RLIMIT_FSIZE, &file))
		return errno ? errno : EIO;
	*size = (uint64_t)fs.f_blocks * fs.f_frsize;
	*left = (uint64_t)fs.f_bavail * fs.f_frsize;
	if (file.rlim_cur != RLIM_INFINITY) {
		*size = least(*size, file.rlim_cur);
		*left = least(*left, file.rlim_cur > used ? file.rlim_cur - used : 0);
	}
	return 0;
}

/*
 * Free pages count as room in the map. They never count as space on the disk, because a reader can
 * make the file grow in spite of them. Galleries stop growing a margin before the disk's reserve,
 * and free pages replace only that margin, so that enrolments continue after deletions.
 */
static int room_add_free_pages(struct db *db, size_t page_size, struct db_room *room)
{
	const uint64_t margin = room->disk.reserve / 8;
	uint64_t pages = 0;
	int rc;

	if (room->map.left >= room->map.reserve && room->disk.left >= room->disk.reserve + margin)
		return 0;
	rc = count_free(db, &pages);
	room->disk.reserve += margin - least(margin, pages * page_size);
	room->map.left += pages * page_size;
	return rc;
}

int room_measure(struct db *db, struct db_room *out)
{
	uint64_t used, disk = 0, left = 0;
	MDB_envinfo info;
	MDB_stat stat;
	int rc = mdb_env_info(db->env, &info);

	if (!rc)
		rc = mdb_env_stat(db->env, &stat);
	if (rc)
		return rc;
	used = (uint64_t)(info.me_last_pgno + 1) * stat.ms_psize;
	rc = measure_disk(db->dir_fd, used, &disk, &left);
	if (rc)
		return rc;
	out->map = space_of(info.me_mapsize, info.me_mapsize > used ? info.me_mapsize - used : 0);
	out->disk = space_of(disk, left);
	/* A file as large as the map needs no more of its disk. */
	out->can_write = left >= out->disk.last || info.me_mapsize <= used;
	return room_add_free_pages(db, stat.ms_psize, out);
}
