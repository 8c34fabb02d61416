#include "offline_store.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/keysource.h"
#include "base/log.h"
#include "base/unfinished.h"
#include "face/pack/pack.h"
#include "store/gallery/gallery.h"
#include "store/keys/keys.h"

int offline_fail(struct look *look, int error, const char *what)
{
	if (error)
		snprintf(look->message, DAEMON_MESSAGE_LEN, "%.300s: %s", what,
			 bm_error_text(error));
	return error;
}

/* Of a file: errno says more than the code. */
int offline_fail_file(struct look *look, int error, const char *path)
{
	if (error != BM_EIO)
		return offline_fail(look, error, path);
	snprintf(look->message, DAEMON_MESSAGE_LEN, "%.300s: %s", path,
		 errno == EWOULDBLOCK || errno == EBUSY
			 ? "another program is making it; wait for its end"
			 : strerror(errno));
	return error;
}

int offline_fail_sorting(struct look *look, int error, const char *what)
{
	if (error != BM_EFULL && error != BM_EIO)
		return offline_fail(look, error, what);
	snprintf(look->message, DAEMON_MESSAGE_LEN,
		 "%.200s: %s; a copy of the templates is sorted in TMPDIR, by default in the "
		 "store's "
		 "directory, so name a directory with room for that",
		 what, bm_error_text(error));
	return error;
}

void offline_close_look(struct look *look)
{
	gallery_store_close(look->store);
	db_close(look->db);
	db_close(look->live);
	if (look->staged)
		pack_close(look->staged);
	if (look->pack)
		pack_close(look->pack);
	keys_close(look->keys);
}

int offline_open_inputs(struct look *look, const struct conf *conf)
{
	int error = keys_open(conf->store.key, &look->keys);

	if (error)
		return offline_fail(look, error, conf->store.key);
	error = pack_open(conf->face.pack, false, &look->pack, look->message);
	if (!error && conf->face.staged)
		error = pack_open(conf->face.staged, false, &look->staged, look->message);
	return error;
}

int offline_open_galleries(struct look *look, const char *dir)
{
	int error = gallery_store_open(look->db, look->keys, look->pack, &look->store);

	if (error)
		return offline_fail(look, error, dir);
	gallery_store_set_staged(look->store, look->staged);
	return 0;
}

int offline_open_store(struct look *look, const struct conf *conf, const char *dir)
{
	int error = db_open_reader(dir, conf->store.map_size, &look->db, look->message);

	return error ? error : offline_open_galleries(look, dir);
}

int offline_open_look(struct look *look, const struct conf *conf, const char *dir)
{
	int error = offline_open_inputs(look, conf);

	if (!error)
		error = db_open_reader(dir, conf->store.map_size, &look->live, look->message);
	if (!error)
		error = offline_fail(look, db_snapshot_open(look->live, &look->db), dir);
	return error ? error : offline_open_galleries(look, dir);
}

int offline_open_recipient(struct look *look, const char *path, bool is_private,
			   struct envelope_key **out)
{
	char shown[KEYSOURCE_SHOWN_MAX];
	int error = is_private ? envelope_key_open_private(path, out)
			       : envelope_key_open_public(path, out);

	if (!error && !is_private && envelope_key_breaks_fips(*out))
		log_warning("key_not_approved", "reason=%s",
			    "FIPS 140 does not approve X25519; encrypt for a P-256 key instead");
	if (error != BM_EKEY)
		return offline_fail_file(look, error, keysource_shown(path, shown));
	snprintf(look->message, DAEMON_MESSAGE_LEN, "%.200s: %.300s", keysource_shown(path, shown),
		 is_private ? keyfile_fault()
			    : "is no X25519 public key in PEM" ENVELOPE_KEY_ADVICE);
	return error;
}

/* A link is made only where there is nothing: whatever came meanwhile stays. */
int offline_move_in(struct look *look, const struct conf *conf, const struct site *site)
{
	int fd, error = link(site->data, site->target) ? BM_EIO : 0;

	if (error)
		return offline_fail_file(look, error, site->target);
	fd = open(conf->store.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || fsync(fd))
		error = offline_fail_file(look, BM_EIO, conf->store.path);
	if (fd >= 0)
		close(fd);
	return error;
}

int offline_open_site(struct look *look, const struct conf *conf, const struct site *site,
		      enum db_scrubbing scrubbing)
{
	const struct db_options options = {
		.map_size = conf->store.map_size,
		.scrubbing = conf->store.scrub ? scrubbing : DB_NO_SCRUB,
	};

	return db_open(site->dir, &options, &look->db, look->message);
}

int offline_make_site(struct look *look, const struct conf *conf, struct site *site)
{
	const char *const made[] = {site->dir, site->owner, site->lock, site->data};
	int fd, error;

	snprintf(site->dir, sizeof(site->dir), "%s/restore.new", conf->store.path);
	snprintf(site->data, sizeof(site->data), "%s/data.mdb", site->dir);
	snprintf(site->lock, sizeof(site->lock), "%s/lock.mdb", site->dir);
	snprintf(site->owner, sizeof(site->owner), "%s/daemon.lock", site->dir);
	snprintf(site->target, sizeof(site->target), "%s/data.mdb", conf->store.path);
	if (!access(site->target, F_OK)) {
		errno = EEXIST;
		return offline_fail_file(look, BM_EIO, site->target);
	}
	/* Until the end of the program. */
	error = db_open_dir(conf->store.path, &fd, look->message);
	if (error)
		return error;
	if (flock(fd, LOCK_EX | LOCK_NB))
		return offline_fail_file(look, BM_EIO, conf->store.path);
	for (size_t i = 0; i < 4; i++)
		unfinished_add(made[i]);
	/* Of one that was killed. */
	unfinished_remove();
	return mkdir(site->dir, 0700) ? offline_fail_file(look, BM_EIO, site->dir) : 0;
}
