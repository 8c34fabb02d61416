#include "room.h"

#include <errno.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/statvfs.h>

#include "env.h"

/* LMDB's table of free pages: transaction -> count, page numbers. */
#define FREE_TABLE 0

#define MOST_RESERVED ((uint64_t)1 << 30)
/* Free pages are counted up to twice MOST_RESERVED, so a long free list does not slow a commit. */
#define MOST_COUNTED (2 * MOST_RESERVED / 4096)
/* More than one commit of decisions adds to the file. */
#define MOST_LAST ((uint64_t)4 << 20)

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static struct db_space space_of(uint64_t size, uint64_t left)
{
	uint64_t reserve = least(size / 8, MOST_RESERVED);

	return (struct db_space){
		.left = left, .reserve = reserve, .last = least(reserve / 2, MOST_LAST)};
}

/* Pages that were in use and can be again: no reader still sees what was on them. */
static int count_free_in(MDB_txn *txn, size_t oldest_reader, uint64_t *pages)
{
	MDB_cursor *cursor;
	MDB_val key, list;
	int rc = mdb_cursor_open(txn, FREE_TABLE, &cursor);

	if (rc)
		return rc;
	while (*pages < MOST_COUNTED && !(rc = mdb_cursor_get(cursor, &key, &list, MDB_NEXT))) {
		size_t freed_by, n;

		memcpy(&freed_by, key.mv_data, sizeof(freed_by));
		if (freed_by >= oldest_reader)
			break;
		memcpy(&n, list.mv_data, sizeof(n));
		*pages += n;
	}
	mdb_cursor_close(cursor);
	return rc == MDB_NOTFOUND ? 0 : rc;
}

static int count_free(MDB_env *env, uint64_t *pages)
{
	struct env_readers readers;
	MDB_txn *txn;
	int rc = mdb_txn_begin(env, NULL, MDB_RDONLY, &txn);

	*pages = 0;
	if (rc)
		return rc;
	rc = env_list_readers(env, &readers);
	if (!rc)
		rc = count_free_in(txn, readers.oldest, pages);
	mdb_txn_abort(txn);
	return rc;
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

int room_measure(MDB_env *env, int dir_fd, struct db_room *out)
{
	uint64_t used, disk = 0, left = 0, pages = 0;
	MDB_envinfo info;
	MDB_stat stat;
	int rc = mdb_env_info(env, &info);

	if (!rc)
		rc = mdb_env_stat(env, &stat);
	if (rc)
		return rc;
	used = (uint64_t)(info.me_last_pgno + 1) * stat.ms_psize;
	rc = measure_disk(dir_fd, used, &disk, &left);
	if (rc)
		return rc;
	out->map = space_of(info.me_mapsize, info.me_mapsize > used ? info.me_mapsize - used : 0);
	out->disk = space_of(disk, left);
	/* A file as large as the map needs no more of its disk. */
	out->can_write = left >= out->disk.last || info.me_mapsize <= used;
	if (out->map.left >= out->map.reserve && out->disk.left >= out->disk.reserve)
		return 0;
	/* Only now is it worth the while to count them. */
	rc = count_free(env, &pages);
	out->map.left += pages * stat.ms_psize;
	out->disk.left += pages * stat.ms_psize;
	return rc;
}
