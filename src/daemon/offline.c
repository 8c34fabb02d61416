#include "offline_store.h"
#include "store/backup/backup.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/disk.h"
#include "base/file.h"
#include "base/keysource.h"
#include "base/log.h"
#include "base/priority.h"
#include "base/unfinished.h"
#include "face/pack/pack.h"
#include "store/gallery/gallery.h"
#include "store/keys/keys.h"
#include "timekeeper.h"

#define OFFLINE_STAGING    "restore.new"
#define OFFLINE_UNFINISHED "unfinished"

int offline_fail(struct offline_store *offline, int error, const char *what)
{
	if (error)
		snprintf(offline->message, DAEMON_MESSAGE_LEN, "%.300s: %s", what,
			 bm_error_text(error));
	return error;
}

/* Of a file: errno says more than the code. */
int offline_fail_file(struct offline_store *offline, int error, const char *path)
{
	const char *why;

	if (error != BM_EIO)
		return offline_fail(offline, error, path);
	why = errno == ENOSPC ? DISK_FULL_TEXT : strerror(errno);
	snprintf(offline->message, DAEMON_MESSAGE_LEN, "%.300s: %s", path,
		 errno == EWOULDBLOCK || errno == EBUSY
			 ? "another program is making it; wait for its end"
			 : why);
	return error;
}

int offline_fail_sorting(struct offline_store *offline, int error, const char *what)
{
	if (error != BM_EFULL && error != BM_EIO)
		return offline_fail(offline, error, what);
	snprintf(offline->message, DAEMON_MESSAGE_LEN,
		 "%.200s: %s; a copy of the templates is sorted in TMPDIR, by default in the "
		 "store's "
		 "directory, so name a directory with room for that",
		 what, bm_error_text(error));
	return error;
}

void offline_close_store(struct offline_store *offline)
{
	gallery_store_close(offline->store);
	db_close(offline->db);
	db_close(offline->live);
	if (offline->staged)
		pack_close(offline->staged);
	if (offline->pack)
		pack_close(offline->pack);
	keys_close(offline->keys);
}

int offline_open_inputs(struct offline_store *offline, const struct conf *conf)
{
	int error = keys_open(conf->store.key, &offline->keys);

	if (error)
		return offline_fail(offline, error, conf->store.key);
	error = pack_open(conf->face.pack, false, &offline->pack, offline->message);
	if (!error && conf->face.staged)
		error = pack_open(conf->face.staged, false, &offline->staged, offline->message);
	return error;
}

int offline_open_galleries(struct offline_store *offline, const char *dir)
{
	int error = gallery_store_open(offline->db, offline->keys, offline->pack, &offline->store);

	if (error)
		return offline_fail(offline, error, dir);
	gallery_store_set_staged(offline->store, offline->staged);
	return 0;
}

int offline_open_store(struct offline_store *offline, const struct conf *conf, const char *dir)
{
	int error = db_open_reader(dir, conf->store.map_size, &offline->db, offline->message);

	return error ? error : offline_open_galleries(offline, dir);
}

int offline_open_snapshot(struct offline_store *offline, const struct conf *conf, const char *dir)
{
	int error = offline_open_inputs(offline, conf);

	if (!error)
		error = db_open_reader(dir, conf->store.map_size, &offline->live, offline->message);
	if (!error)
		error = offline_fail(offline, db_snapshot_open(offline->live, &offline->db), dir);
	/* The keeper has started by now, and keeps its priority: the store grows while it waits. */
	priority_behind();
	return error ? error : offline_open_galleries(offline, dir);
}

int offline_end_snapshot(struct offline_store *offline, int error)
{
	if (!offline->live || !db_has_foreign_lock(offline->live))
		return error;
	snprintf(offline->message, DAEMON_MESSAGE_LEN,
		 "%.300s: the store's files were replaced while they were read; run this again",
		 db_path(offline->live));
	return BM_ELOCKED;
}

int offline_open_recipient(struct offline_store *offline, const char *path, bool is_private,
			   struct envelope_key **out)
{
	char shown[KEYSOURCE_SHOWN_MAX];
	int error = is_private ? envelope_key_open_private(path, out)
			       : envelope_key_open_public(path, out);

	if (!error && !is_private && envelope_key_breaks_fips(*out))
		log_warning("key_not_approved", "reason=%s",
			    "FIPS 140 does not approve X25519; encrypt for a P-256 key instead");
	if (error != BM_EKEY && error != BM_ETOKEN)
		return offline_fail_file(offline, error, keysource_shown(path, shown));
	snprintf(offline->message, DAEMON_MESSAGE_LEN, "%.200s: %.300s",
		 keysource_shown(path, shown),
		 is_private ? keyfile_fault()
			    : "is no X25519 public key in PEM" ENVELOPE_KEY_ADVICE);
	return error;
}

int offline_check_vacant(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	if (access(PATH_IN(conf->store.path, "data.mdb"), F_OK))
		return 0;
	snprintf(message, DAEMON_MESSAGE_LEN,
		 "%.300s/data.mdb: a store is in the way, and is never overwritten; to replace it, "
		 "stop its daemon, move this file to another folder, and run this again; keep the "
		 "file until the new store works, because it may have newer data; to keep both "
		 "stores, give --config a file with another store.path",
		 conf->store.path);
	return BM_EIO;
}

int offline_check_finished(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	const char *mark = PATH_IN(conf->store.path, OFFLINE_UNFINISHED);
	uint8_t *option = NULL;
	size_t len;

	if (!access(PATH_IN(conf->store.path, "data.mdb"), F_OK) ||
	    (access(mark, F_OK) && access(PATH_IN(conf->store.path, OFFLINE_STAGING), F_OK)))
		return 0;
	if (file_read(mark, 32, &option, &len))
		option = NULL;
	snprintf(message, DAEMON_MESSAGE_LEN,
		 "%.300s has no store, because biomatchd %s has not finished; run that command "
		 "again, or wait for its end; to begin with an empty store instead, delete "
		 "the file " OFFLINE_UNFINISHED " and the folder " OFFLINE_STAGING " there",
		 conf->store.path,
		 option ? (const char *)option : "--restore, --load, --join or --create-store");
	free(option);
	return BM_ECONF;
}

/*
 * A link is made only where there is nothing: whatever came meanwhile stays, with its lock.mdb.
 * Otherwise that file is the former store's, and a backup of that store may still use it.
 */
int offline_move_in(struct offline_store *offline, const struct conf *conf,
		    const struct staging_dir *staging)
{
	const char *lock = PATH_IN(conf->store.path, "lock.mdb");
	const char *mark = PATH_IN(conf->store.path, OFFLINE_UNFINISHED);
	int fd, error = offline_check_vacant(conf, offline->message);

	if (error)
		return error;
	if (unlink(lock) && errno != ENOENT)
		return offline_fail_file(offline, BM_EIO, lock);
	/* The new store need not have the changes of the former one. */
	if (timekeeper_forget_place(conf->store.path))
		return offline_fail_file(offline, BM_EIO, conf->store.path);
	if (link(staging->data, staging->target))
		return offline_fail_file(offline, BM_EIO, staging->target);
	fd = open(conf->store.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || fsync(fd))
		error = offline_fail_file(offline, BM_EIO, conf->store.path);
	if (fd >= 0)
		close(fd);
	if (!error && unlink(mark) && errno != ENOENT)
		error = offline_fail_file(offline, BM_EIO, mark);
	return error;
}

int offline_suspend_copy(struct offline_store *offline, const struct conf *conf)
{
	return offline_fail_file(offline, backup_suspend_copy(conf->store.path), conf->store.path);
}

void offline_await_next_second(void)
{
	const int64_t left_ns = (1000 - clock_wall_ms() % 1000) * CLOCK_NS_PER_MS;
	struct timespec left = {left_ns / CLOCK_NS_PER_SEC, left_ns % CLOCK_NS_PER_SEC};

	while (nanosleep(&left, &left) && errno == EINTR)
		continue;
}

int offline_open_staging(struct offline_store *offline, const struct conf *conf,
			 const struct staging_dir *staging, enum db_scrubbing scrubbing)
{
	const struct db_options options = {
		.map_size = conf->store.map_size,
		.scrubbing = conf->store.scrub ? scrubbing : DB_NO_SCRUB,
	};

	return db_open(staging->dir, &options, &offline->db, offline->message);
}

int offline_make_staging(struct offline_store *offline, const struct conf *conf, const char *option,
			 struct staging_dir *staging)
{
	const char *const made[] = {staging->dir, staging->owner, staging->lock, staging->data};
	const char *mark = PATH_IN(conf->store.path, OFFLINE_UNFINISHED);
	int fd, error;

	snprintf(staging->dir, sizeof(staging->dir), "%s/" OFFLINE_STAGING, conf->store.path);
	snprintf(staging->data, sizeof(staging->data), "%s/data.mdb", staging->dir);
	snprintf(staging->lock, sizeof(staging->lock), "%s/lock.mdb", staging->dir);
	snprintf(staging->owner, sizeof(staging->owner), "%s/daemon.lock", staging->dir);
	snprintf(staging->target, sizeof(staging->target), "%s/data.mdb", conf->store.path);
	/* The directory stays open until the end of the program. */
	error = offline_check_vacant(conf, offline->message)
			?: db_open_dir(conf->store.path, &fd, offline->message);
	if (error)
		return error;
	if (flock(fd, LOCK_EX | LOCK_NB))
		return offline_fail_file(offline, BM_EIO, conf->store.path);
	for (size_t i = 0; i < 4; i++)
		unfinished_add(made[i]);
	/* Of one that was killed. */
	unfinished_remove();
	if (!option && offline_check_finished(conf, offline->message))
		return BM_ECONF;
	if (option && file_replace(mark, option, strlen(option), 0600))
		return offline_fail_file(offline, BM_EIO, mark);
	return mkdir(staging->dir, 0700) ? offline_fail_file(offline, BM_EIO, staging->dir) : 0;
}
