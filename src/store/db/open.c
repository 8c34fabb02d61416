/* Opens and closes stores and their snapshots. */
#include "db.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "census.h"
#include "env.h"
#include "internals.h"
#include "keeper.h"
#include "wreck.h"

/*
 * Read transactions at once. Whichever program opens the store first decides it for all, so it is
 * the same everywhere: more than the largest machine needs, 64 bytes of a sparse file for each.
 */
#define MAX_READERS 2048
/* Before its release, LMDB 1.0 called itself 0.9.90. */
#define PATCH_OF_PREVIEW 90

/* Over a network, neither LMDB's shared map nor its locks hold. */
static bool is_remote(int fd)
{
	static const uint32_t remote[] = {
		0x6969,     /* NFS */
		0xff534d42, /* CIFS */
		0xfe534d42, /* SMB 2 */
		0x01021997, /* 9p */
		0x00c36400, /* Ceph */
		0x5346414f, /* AFS */
	};
	struct statfs fs;

	if (fstatfs(fd, &fs))
		return false;
	for (size_t i = 0; i < sizeof(remote) / sizeof(remote[0]); i++) {
		if ((uint32_t)fs.f_type == remote[i])
			return true;
	}
	return false;
}

static bool is_empty_dir(int dir)
{
	int fd = openat(dir, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *entries = fd < 0 ? NULL : fdopendir(fd);
	unsigned found = 0;

	if (!entries) {
		if (fd >= 0)
			close(fd);
		return false;
	}
	while (readdir(entries))
		found++;
	closedir(entries);
	return found == 2; /* itself and its parent */
}

/*
 * Many users make directories that their group may write. That is put right while nobody has put
 * anything there. It is empty only if it is so once others are kept out.
 */
static bool keep_others_out(int dir, mode_t mode)
{
	if (fchmod(dir, mode & 07755))
		return false;
	if (is_empty_dir(dir))
		return true;
	(void)fchmod(dir, mode & 07777);
	return false;
}

/* The store's directory must be ours alone: LMDB trusts what it finds there. */
int db_open_dir(const char *dir, int *fd, char message[256])
{
	struct stat st;

	*fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (*fd < 0 || fstat(*fd, &st)) {
		snprintf(message, 256, "%.180s: %s%s", dir, strerror(errno),
			 errno == ENOENT ? "; create the directory first" : "");
		return BM_EIO;
	}
	if (st.st_uid != geteuid()) {
		snprintf(message, 256, "%.160s: belongs to user %u and must belong to user %u", dir,
			 st.st_uid, geteuid());
		return BM_EIO;
	}
	if (st.st_mode & 022 && !keep_others_out(*fd, st.st_mode)) {
		snprintf(message, 256,
			 "%.160s: must be writable by nobody but its owner; run chmod 700 on it",
			 dir);
		return BM_EIO;
	}
	if (is_remote(*fd)) {
		snprintf(message, 256,
			 "%.160s: is on a network file system; the store needs a local disk", dir);
		return BM_EIO;
	}
	return 0;
}

/* The lock keeps out a second daemon, which LMDB itself would let in. The scrub keeps its note
 * there. */
static int lock_dir(const char *dir, int *fd, char message[256])
{
	char path[512];

	snprintf(path, sizeof(path), "%.480s/daemon.lock", dir);
	*fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (*fd < 0) {
		snprintf(message, 256, "%.180s: %s", path, strerror(errno));
		return BM_EIO;
	}
	if (flock(*fd, LOCK_EX | LOCK_NB)) {
		snprintf(message, 256, "%.160s: another daemon has this store open", dir);
		close(*fd);
		*fd = -1;
		return BM_ELOCKED;
	}
	return 0;
}

/* LMDB leaves its data file open for programs that this one starts. */
static int keep_to_ourselves(MDB_env *env)
{
	int fd, rc = mdb_env_get_fd(env, &fd);

	if (!rc && fcntl(fd, F_SETFD, FD_CLOEXEC))
		rc = errno;
	return rc;
}

static struct db *new_db(const char *dir, bool writes)
{
	struct db *db = calloc(1, sizeof(*db));

	if (!db)
		return NULL;
	db->path = strdup(dir);
	if (!db->path) {
		free(db);
		return NULL;
	}
	db->writes = writes;
	db->trees[FREE_TABLE].name = TREE_FREE;
	db->trees[MAIN_TABLE].name = TREE_MAIN;
	db->lock_fd = -1;
	db->dir_fd = -1;
	db->room.can_write = true;
	atomic_init(&db->read_only, !writes);
	atomic_init(&db->scrub_wanted, false);
	atomic_init(&db->erased, 0);
	atomic_init(&db->awaiting, false);
	pthread_mutex_init(&db->lock, NULL);
	pthread_cond_init(&db->changed, NULL);
	return db;
}

const char *db_path(const struct db *db)
{
	return db->path;
}

void db_close(struct db *db)
{
	if (!db)
		return;
	keeper_close(db->keeper);
	fault_watch(db, (struct bytes){0}, false);
	if (db->is_snapshot && db->committed.map)
		munmap((void *)(uintptr_t)db->committed.map,
		       db->committed.in_file * db->committed.page_size);
	if (db->live)
		db_leave(db->live);
	scrub_close(db->scrub);
	if (db->env)
		mdb_env_close(db->env);
	if (db->lock_fd >= 0)
		close(db->lock_fd);
	if (db->dir_fd >= 0)
		close(db->dir_fd);
	for (size_t i = 0; i < ENV_TREES; i++)
		free(db->trees[i].leaves);
	pthread_cond_destroy(&db->changed);
	pthread_mutex_destroy(&db->lock);
	free(db->path);
	free(db);
}

/*
 * Returns whether exactly one meta page is damaged, or the first is unreadable. LMDB would overlook
 * most such damage. If both are damaged, LMDB reports the error.
 */
static bool db_lacks_a_meta_page(const struct db *db)
{
	struct page_meta metas[META_PAGES];
	const int fd = openat(db->dir_fd, "data.mdb", O_RDONLY | O_CLOEXEC);
	const unsigned valid = fd < 0 ? 0 : page_read_metas(fd, metas);
	const bool is_unreadable = fd >= 0 && !valid && pread(fd, metas, 1, 0) < 0 && errno == EIO;

	if (fd >= 0)
		close(fd);
	return is_unreadable || (valid && valid != META_BOTH);
}

/*
 * A daemon may have died after it wrote a meta page, and before it entered that commit in lock.mdb.
 * If another program has the store open, that file is not reset, and readers get the commit before
 * the last. The scrub would then clear pages that the last commit uses. LMDB corrects the entry
 * when the dead writer's lock is taken, so that comes before the first read.
 */
static int db_take_over_writing(MDB_env *env)
{
	MDB_txn *txn;
	const int rc = mdb_txn_begin(env, NULL, 0, &txn);

	if (!rc)
		mdb_txn_abort(txn);
	return rc;
}

static int db_read_locked_commit(MDB_env *env, size_t *out)
{
	MDB_txn *txn;
	const int rc = mdb_txn_begin(env, NULL, MDB_RDONLY, &txn);

	if (rc)
		return rc;
	*out = mdb_txn_id(txn);
	mdb_txn_abort(txn);
	return 0;
}

bool db_has_foreign_lock(const struct db *db)
{
	size_t before, after;
	MDB_envinfo file;

	/* Such an error is no sign of another file, and the next read reports it. */
	if (db_read_locked_commit(db->env, &before) || mdb_env_info(db->env, &file) ||
	    db_read_locked_commit(db->env, &after))
		return false;
	/* Beside a reader, the daemon may have written a commit and not yet entered it. */
	return file.me_last_txnid < before || file.me_last_txnid > after + (db->writes ? 0 : 1);
}

/*
 * Pages that follow each other in a table are anywhere in the file, so the kernel reads nothing
 * ahead. Readers of long values call db_prefetch.
 */
static int open_env(struct db *db, const char *dir, const struct db_options *options, bool writes)
{
	int rc = db_lacks_a_meta_page(db) ? MDB_INVALID : mdb_env_create(&db->env);

	if (!rc)
		rc = mdb_env_set_assert(db->env, fault_on_assertion);
	if (!rc)
		rc = mdb_env_set_mapsize(db->env, options->map_size);
	if (!rc)
		rc = mdb_env_set_maxdbs(db->env, DB_TABLES + FRONTS + 1);
	if (!rc)
		rc = mdb_env_set_maxreaders(db->env, MAX_READERS);
	if (!rc)
		rc = mdb_env_open(db->env, dir,
				  MDB_NOTLS | MDB_NORDAHEAD | (writes ? 0 : MDB_RDONLY), 0600);
	if (!rc)
		rc = keep_to_ourselves(db->env);
	if (!rc)
		rc = db_clear_dead_readers(db);
	if (!rc && writes)
		rc = db_take_over_writing(db->env);
	/* A new data file outlives a power cut only once its name is on disk. */
	if (!rc && writes && fsync(db->dir_fd))
		rc = errno;
	return rc == MDB_INVALID ? fault_note(db, FAULT_UNSAFE, TREE_MAIN " (meta page)", PAGE_NONE)
				 : rc;
}

/*
 * LMDB resets lock.mdb only if no program has it open. After data.mdb was replaced beside a backup,
 * it would choose the meta page by the former file's last commit. The owner of daemon.lock then
 * leaves that lock.mdb to the backup, and makes a new one. A reader must not, because it could
 * remove the new file of a daemon that starts at this moment.
 */
static int db_open_own_env(struct db *db, const char *dir, const struct db_options *options,
			   char message[256])
{
	int rc = open_env(db, dir, options, db->writes);

	if (!rc && db_has_foreign_lock(db)) {
		if (!db->writes) {
			snprintf(message, 256,
				 "%.100s: data.mdb was replaced while another program has the "
				 "former store open; start the daemon first, or end that program",
				 dir);
			return BM_ELOCKED;
		}
		log_notice(
			"store_replaced", "reason=%s",
			"another program has the former data.mdb open, so lock.mdb is made anew");
		mdb_env_close(db->env);
		db->env = NULL;
		rc = unlinkat(db->dir_fd, "lock.mdb", 0) ? errno : open_env(db, dir, options, true);
	}
	if (rc)
		snprintf(message, 256, "%.160s: %s", dir, mdb_strerror(rc));
	return env_error(rc);
}

static int db_inspect_env(struct db *db, char message[256])
{
	struct db_txn txn;
	const int error = db_begin_read(db, &txn);

	if (error)
		return error;
	if (internals_are_known(txn.handle)) {
		db->page_size = internals_forest(txn.handle).page_size;
		db_measure_file(db);
		db_watch_map(db);
	} else {
		snprintf(message, 256,
			 "%.100s has unknown structures; install LMDB 0.9.24 to 0.9.36",
			 mdb_version(NULL, NULL, NULL));
		txn.error = BM_ESTOREVER;
	}
	db_abort(&txn);
	return txn.error;
}

/*
 * A snapshot has no LMDB handles, so it numbers its tables itself. A missing table reads as empty.
 */
static MDB_dbi open_kept_table(struct db *db, const char *name)
{
	MDB_dbi dbi = MAIN_TABLE + 1;
	struct tree *tree;

	while (db->trees[dbi].name)
		dbi++;
	tree = &db->trees[dbi];
	tree->is_lost =
		tree_of_table(&db->committed, name, tree) == MDB_CORRUPTED && !tree->table.depth;
	if (tree->is_lost)
		tree->table = (struct page_table){.depth = 1};
	return dbi;
}

static MDB_dbi open_table(struct db_txn *txn, const char *name)
{
	const struct forest state = env_forest(txn->db, txn->handle);
	MDB_dbi dbi = DB_NO_TABLE;
	struct tree tree;
	int rc;

	if (txn->db->is_snapshot)
		return open_kept_table(txn->db, name);
	if (!txn->writes && tree_of_table(&state, name, &tree) == MDB_CORRUPTED)
		rc = fault_note(txn->db, FAULT_UNSAFE, TREE_MAIN, state.main.root);
	else
		rc = mdb_dbi_open(txn->handle, name, txn->writes ? MDB_CREATE : 0, &dbi);
	if (!rc)
		txn->db->trees[dbi].name = name;
	else if (rc != MDB_NOTFOUND)
		txn_fail(txn, rc, "open_table");
	return rc ? DB_NO_TABLE : dbi;
}

/* With create, those that are not there yet, too. */
static int open_tables(struct db *db, bool create)
{
	struct db_txn txn;
	int error = create ? db_begin_write(db, &txn) : db_begin_read(db, &txn);

	if (error)
		return error;
	for (int i = 0; i < DB_TABLES; i++)
		db->tables[i] = open_table(&txn, db_table_name((enum db_table)i));
	for (int i = 0; i < FRONTS; i++)
		db->fronts[i] = open_table(&txn, front_names[i]);
	db->pieces = open_table(&txn, PIECES_TABLE);
	return db_commit(&txn);
}

/* In DB_META while deleted data may be anywhere in the file, since it is written without a scrub.
 */
static struct bytes unscrubbed_key(void)
{
	return bytes_of_text("unscrubbed");
}

static int is_unscrubbed(struct db *db, bool *out)
{
	struct bytes value;
	struct db_txn txn;
	int error = db_begin_read(db, &txn);

	if (error)
		return error;
	*out = db_get(&txn, DB_META, unscrubbed_key(), &value);
	db_abort(&txn);
	return txn.error;
}

static int mark_unscrubbed(struct db *db, bool unscrubbed)
{
	struct db_txn txn;
	int error = db_begin_write(db, &txn);

	if (error)
		return error;
	if (unscrubbed)
		db_put(&txn, DB_META, unscrubbed_key(), (struct bytes){0});
	else
		db_delete(&txn, DB_META, unscrubbed_key());
	return db_commit(&txn);
}

static int open_scrub(struct db *db, enum db_scrubbing scrubbing, bool was_unscrubbed,
		      bool is_proven)
{
	/*
	 * The keys of these tables name no subject, and an erasure removes no value of the first
	 * four. In a segment, every value with a person's data has a page of its own, as each piece
	 * has.
	 */
	static const struct scrub_spared spared[] = {
		{"audit", SPARED_ALL},
		{"front_audit", SPARED_ALL},
		{"audit_index", SPARED_ALL},
		{"galleries", SPARED_ALL},
		{"segments", SPARED_TREE},
		{PIECES_TABLE, SPARED_TREE},
		{"tail", SPARED_BRANCHES},
		{"changes", SPARED_BRANCHES},
		{"requests", SPARED_BRANCHES},
		{"request_age", SPARED_BRANCHES},
		{0},
	};
	const struct scrub_options options = {.all = was_unscrubbed || scrubbing == DB_SCRUB_ALL,
					      .is_proven = is_proven,
					      .note_fd = db->lock_fd,
					      .spared = spared};

	if (scrubbing == DB_NO_SCRUB)
		return 0;
	if (was_unscrubbed)
		log_notice("scrub_all", "reason=%s",
			   "the store was written without a scrub, so every page is read once");
	return env_error(scrub_open(db, &options, &db->scrub));
}

/* A page that is both used and free would be overwritten by one of the first commits. */
static int db_take_census(struct db *db, bool *is_taken)
{
	struct db_txn txn;
	int error = db_begin_read(db, &txn);

	if (error)
		return error;
	error = env_error(census_take_if_small(&txn, is_taken));
	db_abort(&txn);
	return atomic_load(&db->is_unsafe) ? BM_ECORRUPT : error;
}

/* The pages of the last commit are cleared before the next one, which may make tables. */
static int open_to_write(struct db *db, enum db_scrubbing scrubbing)
{
	bool unscrubbed = false, is_proven = false;
	int error = db_take_census(db, &is_proven);

	if (!error)
		error = is_unscrubbed(db, &unscrubbed);
	if (!error)
		error = open_scrub(db, scrubbing, unscrubbed, is_proven);
	if (!error)
		error = open_tables(db, true);
	if (!error && unscrubbed != (scrubbing == DB_NO_SCRUB))
		error = mark_unscrubbed(db, !unscrubbed);
	if (!error)
		db_measure(db);
	return error;
}

/* LMDB 1.0 reports an intact file of 0.9 as invalid, so it must not get to see one. */
static int db_check_library(char message[256])
{
	int major, minor, patch;

	(void)mdb_version(&major, &minor, &patch);
	if (major == MDB_VERSION_MAJOR && minor == MDB_VERSION_MINOR && patch < PATCH_OF_PREVIEW)
		return 0;
	snprintf(message, 256,
		 "LMDB %d.%d.%d is not supported, and the store was not opened; install LMDB 0.9",
		 major, minor, patch);
	return BM_ESTOREVER;
}

/* A reader leaves the daemon's lock alone: LMDB's own is between the two. */
static int open_db(struct db *db, const char *dir, const struct db_options *options, bool writes,
		   char message[256])
{
	int error = db_check_library(message);

	if (!error)
		error = db_open_dir(dir, &db->dir_fd, message);
	if (!error && writes)
		error = lock_dir(dir, &db->lock_fd, message);
	if (error)
		return error;
	error = db_open_own_env(db, dir, options, message);
	if (!error)
		error = db_inspect_env(db, message);
	if (!error)
		error = open_tables(db, false);
	if (!error && writes)
		error = open_to_write(db, options->scrubbing);
	if (error && !*message)
		snprintf(message, 256, "%.160s: %s", dir, bm_error_text(error));
	return error;
}

static int new_open_db(const char *dir, const struct db_options *options, bool writes,
		       struct db **out, char message[256])
{
	struct db *db = new_db(dir, writes);
	int error;

	*message = '\0';
	if (!db)
		return BM_ENOMEM;
	error = open_db(db, dir, options, writes, message);
	if (error) {
		db_close(db);
		return error;
	}
	*out = db;
	return 0;
}

int db_open(const char *dir, const struct db_options *options, struct db **out, char message[256])
{
	return new_open_db(dir, options, true, out, message);
}

int db_open_reader(const char *dir, uint64_t map_size, struct db **out, char message[256])
{
	const struct db_options options = {.map_size = map_size};

	return new_open_db(dir, &options, false, out, message);
}

/* Completes a snapshot whose state is mapped, or closes it after an error. */
static int db_finish_snapshot(struct db *db, int error, struct db **out)
{
	db->is_snapshot = true;
	db->page_size = db->committed.page_size;
	if (!error)
		error = open_tables(db, false);
	if (error)
		db_close(db);
	else
		*out = db;
	return error;
}

int db_snapshot_open(struct db *live, struct db **out)
{
	struct db *db = new_db(live->path, false);

	if (!db)
		return BM_ENOMEM;
	db_enter(live);
	db->live = live;
	db->page_size = live->page_size;
	return db_finish_snapshot(db, env_error(keeper_open(db)), out);
}

int pages_open_wreck(const char *dir, struct db **out, char message[256])
{
	struct db *db = new_db(dir, false);
	int error;

	*message = '\0';
	if (!db)
		return BM_ENOMEM;
	error = db_open_dir(dir, &db->dir_fd, message);
	if (!error)
		error = lock_dir(dir, &db->lock_fd, message);
	if (error == BM_ELOCKED)
		snprintf(message, 256,
			 "%.160s: stop the daemon first; this damage cannot be read beside it",
			 dir);
	return db_finish_snapshot(db, error ? error : env_error(wreck_open(db)), out);
}
