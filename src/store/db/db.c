#include "db.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "env.h"
#include "guard.h"
#include "internals.h"
#include "keeper.h"
#include "room.h"

/* How long new transactions wait for the old ones to end, so that the map can grow. */
#define GROW_WAIT_MS 1000
/* How long a write waits for a reader that keeps the last of the room. */
#define READER_WAIT_MS 3000
#define READER_POLL_MS 5

void db_enter(struct db *db)
{
	pthread_mutex_lock(&db->lock);
	while (db->growing)
		pthread_cond_wait(&db->changed, &db->lock);
	db->users++;
	pthread_mutex_unlock(&db->lock);
}

void db_leave(struct db *db)
{
	pthread_mutex_lock(&db->lock);
	if ((!--db->users && db->growing) || atomic_load(&db->awaiting))
		pthread_cond_broadcast(&db->changed);
	pthread_mutex_unlock(&db->lock);
}

void db_watch_map(struct db *db)
{
	MDB_envinfo info;

	if (!mdb_env_info(db->env, &info))
		fault_watch(db, (struct bytes){internals_map(db->env), info.me_mapsize}, false);
}

/* If this fails, readers measure the file themselves. */
void db_measure_file(struct db *db)
{
	struct stat file;
	int fd;

	if (!mdb_env_get_fd(db->env, &fd) && !fstat(fd, &file))
		atomic_store(&db->in_file, (size_t)file.st_size / db->page_size);
}

/* With new users kept out: true once the old ones have left. */
static bool wait_alone(struct db *db)
{
	int64_t end = clock_monotonic_ns() + GROW_WAIT_MS * CLOCK_NS_PER_MS;
	struct timespec until = {end / CLOCK_NS_PER_SEC, end % CLOCK_NS_PER_SEC};

	while (db->users) {
		if (pthread_cond_clockwait(&db->changed, &db->lock, CLOCK_MONOTONIC, &until))
			return !db->users;
	}
	return true;
}

int db_grow(struct db *db, uint64_t map_size)
{
	MDB_envinfo info;
	int rc;

	/* Every reload comes here, and must not hold up transactions if the map can stay. */
	db_enter(db);
	rc = mdb_env_info(db->env, &info);
	db_leave(db);
	if (rc || map_size <= info.me_mapsize)
		return env_error(rc);
	pthread_mutex_lock(&db->lock);
	db->growing = true;
	if (!wait_alone(db))
		rc = MDB_READERS_FULL;
	else if (!(rc = mdb_env_info(db->env, &info)) && map_size > info.me_mapsize)
		rc = mdb_env_set_mapsize(db->env, map_size);
	if (!rc)
		db_watch_map(db);
	db->growing = false;
	pthread_cond_broadcast(&db->changed);
	pthread_mutex_unlock(&db->lock);
	return env_error(rc);
}

bool db_is_read_only(const struct db *db)
{
	return atomic_load(&db->read_only) || atomic_load(&db->is_unsafe);
}

int db_stat(struct db *db, struct db_stat *out)
{
	struct env_readers readers;
	MDB_envinfo info;
	MDB_stat stat;
	bool known;

	db_enter(db);
	known = !env_list_readers(db->env, &readers) && !mdb_env_info(db->env, &info) &&
		!mdb_env_stat(db->env, &stat);
	db_leave(db);
	if (!known)
		return BM_EIO;
	out->map_bytes = info.me_mapsize;
	out->used_bytes = (uint64_t)(info.me_last_pgno + 1) * stat.ms_psize;
	out->readers = readers.n;
	out->oldest_reader = readers.n ? info.me_last_txnid - readers.oldest : 0;
	return 0;
}

static int room_error(const struct db_room *room)
{
	if (!room->can_write)
		return BM_EFULL;
	return room->map.left < room->map.last ? BM_EMAPFULL : 0;
}

/* What there is room for, as the log has it. */
static const char *state_of(const struct db_room *room)
{
	if (room_error(room))
		return "nothing";
	return db_room_grows(room) ? "everything" : "decisions and deletions";
}

/*
 * A program that read the store beside this one and was killed still keeps its place, and every
 * page that was freed since.
 */
int db_clear_dead_readers(struct db *db)
{
	int dead = 0, rc = mdb_reader_check(db->env, &dead);

	if (dead)
		log_notice("dead_readers_cleared", "readers=%d", dead);
	return rc;
}

void db_measure(struct db *db)
{
	struct db_room room;
	const char *before;
	int rc;

	fault_log_holes(db);
	db_enter(db);
	rc = db_clear_dead_readers(db);
	if (!rc)
		rc = room_measure(db, &room);
	db_leave(db);
	if (rc) {
		log_error("room_unknown", "error=%s", mdb_strerror(rc));
		return;
	}
	pthread_mutex_lock(&db->lock);
	before = state_of(&db->room);
	db->room = room;
	pthread_mutex_unlock(&db->lock);
	if (before != state_of(&room))
		log_warning("store_room", "for=%s map_left=%llu disk_left=%llu", state_of(&room),
			    (unsigned long long)room.map.left, (unsigned long long)room.disk.left);
}

/* The oldest reader that keeps freed pages from being used again, or 0. Under the lock. */
static size_t db_oldest_keeper(struct db *db)
{
	struct env_readers readers;
	MDB_envinfo info;

	if (env_list_readers(db->env, &readers) || mdb_env_info(db->env, &info))
		return 0;
	return readers.oldest < info.me_last_txnid ? readers.oldest : 0;
}

/* A reader that outlasts the wait is not waited for again. A snapshot moves on without a signal. */
static void db_await_readers(struct db *db)
{
	const int64_t end = clock_monotonic_ns() + READER_WAIT_MS * CLOCK_NS_PER_MS;
	size_t keeper;

	pthread_mutex_lock(&db->lock);
	while ((keeper = db_oldest_keeper(db)) && keeper != db->outlasted) {
		const int64_t next = clock_monotonic_ns() + READER_POLL_MS * CLOCK_NS_PER_MS;
		const struct timespec until = {next / CLOCK_NS_PER_SEC, next % CLOCK_NS_PER_SEC};

		atomic_store(&db->awaiting, true);
		(void)pthread_cond_clockwait(&db->changed, &db->lock, CLOCK_MONOTONIC, &until);
		if (next >= end)
			db->outlasted = keeper;
	}
	atomic_store(&db->awaiting, false);
	pthread_mutex_unlock(&db->lock);
}

void db_make_room(struct db *db)
{
	struct db_room room;

	db_room(db, &room);
	if (room.map.left < 2 * room.map.last || room.disk.left < 2 * room.disk.last)
		db_await_readers(db);
	db_measure(db);
}

void db_room(struct db *db, struct db_room *out)
{
	pthread_mutex_lock(&db->lock);
	*out = db->room;
	pthread_mutex_unlock(&db->lock);
}

int db_has_room(struct db *db)
{
	struct db_room room;

	db_room(db, &room);
	return room_error(&room);
}

/* A transaction of a user, or inside that of one. */
static int txn_begin(struct db *db, MDB_txn *parent, unsigned flags, struct db_txn *txn)
{
	MDB_txn *handle;
	int rc = mdb_txn_begin(db->env, parent, flags, &handle);

	if (rc == MDB_READERS_FULL && !db_clear_dead_readers(db))
		rc = mdb_txn_begin(db->env, parent, flags, &handle);

	*txn = (struct db_txn){.db = db, .top = txn, .writes = !(flags & MDB_RDONLY)};
	if (rc) {
		if (!parent)
			db_leave(db);
		txn_fail(txn, rc, "begin");
		return txn->error;
	}
	txn->handle = handle;
	return 0;
}

int db_begin_read(struct db *db, struct db_txn *txn)
{
	if (db->is_snapshot) {
		*txn = (struct db_txn){.db = db, .top = txn};
		return 0;
	}
	db_enter(db);
	return txn_begin(db, NULL, MDB_RDONLY, txn);
}

int db_begin_beside(const struct db_txn *view, struct db_txn *txn)
{
	struct db *db = view->db;
	int error;

	if (db->is_snapshot)
		return BM_EBUSY;
	/* While the other is open the map stays where it is, so this need not wait as others do. */
	pthread_mutex_lock(&db->lock);
	db->users++;
	pthread_mutex_unlock(&db->lock);
	error = txn_begin(db, NULL, MDB_RDONLY, txn);
	if (!error && mdb_txn_id(txn->handle) != mdb_txn_id(view->handle)) {
		db_abort(txn);
		error = BM_EBUSY;
	}
	return error;
}

static int scrub_failed(struct db *db, int rc)
{
	int error = env_error(rc);

	fault_of_result(db, rc);
	log_error("scrub_failed", "error=%s", mdb_strerror(rc));
	/* Whether the disk holds what was to go is not known, nor what it takes next. */
	if (error == BM_EIO || error == BM_EFULL)
		atomic_store(&db->read_only, true);
	return error;
}

/*
 * What the last commit wrote is clean before the next one begins. The commit stands, whatever
 * becomes of this.
 */
static int clear_commit(struct db *db, size_t txn)
{
	int rc = db->scrub && txn ? scrub_commit(db->scrub, txn) : 0;

	db->unclean = rc ? txn : 0;
	return rc ? scrub_failed(db, rc) : 0;
}

static int txn_begin_guarded(struct db *db, struct db_txn *txn)
{
	const int error = txn_begin(db, NULL, 0, txn);
	const int rc = error ? 0 : guard_begin(txn);

	if (!error)
		db->attempts++;
	if (rc) {
		txn_fail(txn, rc, "begin");
		db_abort(txn);
	}
	return txn->error;
}

int db_begin_write(struct db *db, struct db_txn *txn)
{
	int error;

	*txn = (struct db_txn){.db = db, .top = txn, .error = BM_EREADONLY};
	if (db->writes && atomic_load(&db->is_unsafe))
		txn->error = BM_ECORRUPT;
	if (db_is_read_only(db))
		return txn->error;
	db_enter(db);
	error = clear_commit(db, db->unclean);
	if (!error)
		return txn_begin_guarded(db, txn);
	db_leave(db);
	txn->error = error;
	return error;
}

void db_want_scrub(struct db *db)
{
	MDB_envinfo info;

	if (!db->scrub)
		return;
	/* The transaction under way will be the next. */
	if (!mdb_env_info(db->env, &info))
		atomic_store(&db->erased, info.me_last_txnid + 1);
	atomic_store(&db->scrub_wanted, true);
}

void db_want_full_scrub(struct db *db)
{
	if (db->scrub)
		scrub_want_all(db->scrub);
	db_want_scrub(db);
}

void db_end_scrub(struct db *db)
{
	if (db->scrub && !db_is_read_only(db) && scrub_end(db->scrub))
		db_want_scrub(db);
}

void db_set_gentle(struct db *db, bool gentle)
{
	db->scrubs_gently = gentle;
}

bool db_wants_scrub(const struct db *db)
{
	return atomic_load(&db->scrub_wanted);
}

int db_scrub(struct db *db, bool *more)
{
	struct env_readers readers;
	struct db_txn txn;
	int rc, error = db_begin_write(db, &txn);

	*more = false;
	if (error)
		return error;
	rc = env_list_readers(db->env, &readers);
	if (!rc && db->scrub)
		rc = scrub_step(db->scrub, readers.oldest, db->scrubs_gently, more);
	/* The scrub stays wanted while a reader may still see erased data. */
	atomic_store(&db->scrub_wanted, rc || *more || readers.oldest < atomic_load(&db->erased));
	db_abort(&txn);
	return rc ? scrub_failed(db, rc) : 0;
}

int db_begin_nested(struct db_txn *parent, struct db_txn *txn)
{
	int error;

	pieces_flush(parent);
	error = txn_begin(parent->db, parent->handle, 0, txn);
	txn->parent = parent;
	txn->top = parent->top;
	return error;
}

static bool disk_is_full(const struct db *db)
{
	struct statvfs fs;

	return !fstatvfs(db->dir_fd, &fs) && fs.f_bavail == 0;
}

static int txn_commit_to_disk(struct db *db, MDB_txn *handle)
{
	const size_t id = mdb_txn_id(handle), pages = internals_count_dirty(handle);
	int rc;

	/* The commit takes a few more pages, for the free list and the main table. */
	db->free_checked -= MIN(db->free_checked, pages ? pages + 8 : 0);
	if (db->scrub) {
		/* Otherwise scrub_commit would write nearly every page a second time. */
		internals_clear_dirty(handle);
		scrub_expect_commit(db->scrub);
	}
	fault_enter(TREE_FREE);
	rc = mdb_txn_commit(handle);
	if (rc)
		return rc;
	db_measure_file(db);
	(void)clear_commit(db, id);
	return 0;
}

int db_commit(struct db_txn *txn)
{
	MDB_txn *handle = txn->handle;
	int rc;

	pieces_flush(txn);
	pieces_end(txn);
	if (handle && txn->writes && (rc = guard_commit(txn)))
		txn_fail(txn, rc, "commit");
	if (txn->error || !handle) {
		db_abort(txn);
		return txn->error;
	}
	txn->handle = NULL;
	rc = txn->writes && !txn->parent ? txn_commit_to_disk(txn->db, handle)
					 : mdb_txn_commit(handle);
	if (!txn->parent)
		db_leave(txn->db);
	if (!rc)
		return 0;
	/* LMDB calls a write that was cut short EIO, and on a full disk they are. */
	if (rc == EIO && disk_is_full(txn->db))
		rc = ENOSPC;
	txn_fail(txn, rc, "commit");
	/*
	 * What is on disk after a failed write or sync is not known. A full map is
	 * noticed while pages are taken, before any is written.
	 */
	if (!txn->parent && rc != MDB_MAP_FULL)
		atomic_store(&txn->db->read_only, true);
	/* A nested one may have handed over half of its pages: keep none of the parent. */
	if (txn->parent && !txn->parent->error)
		txn->parent->error = txn->error;
	return txn->error;
}

void db_abort(struct db_txn *txn)
{
	pieces_end(txn);
	if (!txn->handle)
		return;
	if (txn->parent)
		txn->db->attempts++;
	mdb_txn_abort(txn->handle);
	txn->handle = NULL;
	if (!txn->parent)
		db_leave(txn->db);
}
