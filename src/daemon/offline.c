#include "offline.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/unfinished.h"
#include "face/pack/pack.h"
#include "outgrown.h"
#include "process.h"
#include "store/audit/audit.h"
#include "store/audit/index.h"
#include "store/changes/changes.h"
#include "store/changes/requests.h"
#include "store/db/db.h"
#include "store/dump/dump.h"
#include "store/gallery/gallery.h"
#include "store/gallery/models.h"
#include "store/keys/envelope.h"
#include "store/keys/keys.h"
#include "store/writer/writer.h"

#define ENTRY_ARENA (64 * AUDIT_ENTRY_MAX)

/* A store that is looked at. */
struct look {
	struct keys *keys;
	struct pack *pack, *staged; /* the latter of a second model; NULL for none */
	struct db *db;
	struct gallery_store *store;
	uint64_t faults, entries;
	struct dump_counts counts;
	char *message;
	const struct audit_trust *trust; /* NULL where signatures are not judged */
};

static int offline_fail(struct look *look, int error, const char *what)
{
	if (error)
		snprintf(look->message, DAEMON_MESSAGE_LEN, "%.300s: %s", what,
			 bm_error_text(error));
	return error;
}

/* Of a file: errno says more than the code. */
static int offline_fail_file(struct look *look, int error, const char *path)
{
	if (error != BM_EIO)
		return offline_fail(look, error, path);
	snprintf(look->message, DAEMON_MESSAGE_LEN, "%.300s: %s", path,
		 errno == EWOULDBLOCK || errno == EBUSY
			 ? "another program is making it; wait for its end"
			 : strerror(errno));
	return error;
}

static void offline_close_look(struct look *look)
{
	gallery_store_close(look->store);
	db_close(look->db);
	if (look->staged)
		pack_close(look->staged);
	if (look->pack)
		pack_close(look->pack);
	keys_close(look->keys);
}

static int offline_open_inputs(struct look *look, const struct conf *conf)
{
	int error = keys_open(conf->store.key, &look->keys);

	if (error)
		return offline_fail(look, error, conf->store.key);
	error = pack_open(conf->face.pack, false, &look->pack, look->message);
	if (!error && conf->face.staged)
		error = pack_open(conf->face.staged, false, &look->staged, look->message);
	return error;
}

static int offline_open_galleries(struct look *look, const char *dir)
{
	int error = gallery_store_open(look->db, look->keys, look->pack, &look->store);

	if (error)
		return offline_fail(look, error, dir);
	gallery_store_set_staged(look->store, look->staged);
	return 0;
}

static int offline_open_store(struct look *look, const struct conf *conf, const char *dir)
{
	char reason[256] = "";
	int error;

	error = db_open_reader(dir, conf->store.map_size, &look->db, reason);
	if (error) {
		snprintf(look->message, DAEMON_MESSAGE_LEN, "%s",
			 *reason ? reason : bm_error_text(error));
		return error;
	}
	return offline_open_galleries(look, dir);
}

static int offline_open_look(struct look *look, const struct conf *conf, const char *dir)
{
	int error = offline_open_inputs(look, conf);

	return error ? error : offline_open_store(look, conf, dir);
}

static void offline_tell_fault(void *ctx, const char *text)
{
	(void)ctx;
	printf("%s\n", text);
}

static int offline_check_galleries(struct look *look)
{
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(look->store, &snapshot);

	if (error)
		return error;
	error = gallery_check(snapshot, offline_tell_fault, NULL, &look->faults);
	gallery_snapshot_close(snapshot);
	return error;
}

static int offline_take_entry(struct db_txn *txn, struct audit_chain *chain, struct arena *arena)
{
	const uint64_t sequence = chain->next;
	const bool front = !chain->head.sequence;
	const Biomatch__V1__AuditEntry *entry;
	struct bytes packed;
	int error;

	arena_reset(arena);
	if (!audit_get(txn, sequence, &packed))
		return txn->error ? txn->error : BM_EAUDIT;
	error = audit_chain_take(chain, packed, arena, &entry);
	/* Pruning leaves a checkpoint at the front, and nothing else removes entries. */
	if (!error && front && sequence > 1 && !chain->checkpoints &&
	    !audit_is_being_pruned(txn, sequence)) {
		chain->next = sequence;
		chain->fault = "is the first one left, and no checkpoint";
		error = BM_EAUDIT;
	}
	return error;
}

/* Checks the index up to an entry, and counts its faults. */
static int offline_check_index(struct look *look, struct db_txn *txn,
			       struct audit_index_check *index, uint64_t last)
{
	int error;

	for (; (error = audit_index_check(txn, index, last)) == BM_EAUDIT; look->faults++)
		printf("audit log: the index of the entries %" PRIu64 " to %" PRIu64 " is wrong\n",
		       index->first, index->last);
	return error;
}

static int offline_follow_chain(struct look *look, struct db_txn *txn, struct arena *arena)
{
	struct audit_chain chain = {.trust = look->trust};
	struct audit_index_check index = {0};
	struct audit_receipt head;
	int error = audit_first(txn, &chain.next);

	if (!error)
		error = audit_head(txn, &head);
	for (; !error && head.sequence && chain.next <= head.sequence; look->entries++) {
		error = offline_take_entry(txn, &chain, arena);
		if (!error)
			error = offline_check_index(look, txn, &index, chain.head.sequence);
	}
	if (error != BM_EAUDIT)
		return error;
	printf("audit log: entry %" PRIu64 " %s\n", chain.next,
	       chain.fault ? chain.fault : "is missing");
	look->faults++;
	return 0;
}

static int offline_check_rest(struct look *look)
{
	uint64_t requests = 0, changes = 0, damaged = 0;
	struct arena arena;
	struct db_txn txn;
	int error = db_begin_read(look->db, &txn);

	if (error)
		return error;
	arena_init(&arena, ENTRY_ARENA);
	error = offline_follow_chain(look, &txn, &arena);
	if (!error)
		error = requests_check(&txn, &requests);
	if (!error)
		error = changes_check(&txn, look->keys, &changes, &damaged);
	if (damaged)
		printf("%" PRIu64 " changes of the change log are damaged\n", damaged);
	look->faults += damaged;
	if (requests)
		printf("%" PRIu64 " remembered requests are damaged\n", requests);
	look->faults += requests;
	arena_deinit(&arena);
	db_abort(&txn);
	return error;
}

static int offline_check(struct look *look, const char *dir)
{
	int error = offline_check_galleries(look);

	if (!error)
		error = offline_check_rest(look);
	if (!error && look->faults)
		error = BM_ECORRUPT;
	return offline_fail(look, error, dir);
}

static int offline_check_dir(const struct conf *conf, const char *dir,
			     const struct audit_trust *trust, char *message, uint64_t *entries)
{
	struct look look = {.message = message, .trust = trust};
	int error = offline_open_look(&look, conf, dir);

	if (!error)
		error = offline_check(&look, dir);
	*entries = look.entries;
	offline_close_look(&look);
	return error;
}

static int offline_find_unfit(struct look *look, const char *dir)
{
	struct gallery_info info;
	int error = models_find_unfit(look->store, &info);

	if (error)
		return error == BM_ENOGALLERY ? 0 : offline_fail(look, error, dir);
	snprintf(look->message, DAEMON_MESSAGE_LEN,
		 "face.pack: gallery %s holds templates of model %s, which %s cannot read; use the "
		 "pack that made them, or enrol anew",
		 info.name, info.model, look->pack->model);
	return BM_EMODEL;
}

int offline_judge_policy(struct gallery_store *store, const struct pack *pack,
			 const struct pack *staged, const struct policy *policy,
			 char message[DAEMON_MESSAGE_LEN])
{
	uint8_t digest[PACK_SHA256_LEN];
	struct gallery_snapshot *snapshot;
	struct policy *again;
	int error = gallery_snapshot_open(store, &snapshot);

	if (error)
		return error;
	error = gallery_serving_model(snapshot, digest);
	gallery_snapshot_close(snapshot);
	if (error)
		return error;
	if (!memcmp(digest, staged->digest, sizeof(digest)))
		pack = staged;
	error = policy_parse(bytes_of_text(policy_yaml(policy)), pack, &again, message);
	if (!error)
		policy_close(again);
	return error;
}

int offline_check_models(const struct conf *conf, const struct policy *policy,
			 char message[DAEMON_MESSAGE_LEN])
{
	struct look look = {.message = message};
	char path[PATH_MAX];
	bool there;
	int error;

	snprintf(path, sizeof(path), "%s/data.mdb", conf->store.path);
	there = !access(path, F_OK);
	error = there ? offline_open_inputs(&look, conf) : 0;
	if (!error && process_become_owner(conf->store.path))
		error = offline_fail_file(&look, BM_EIO, conf->store.path);
	if (!error && there)
		error = offline_open_store(&look, conf, conf->store.path);
	if (!error && there)
		error = offline_find_unfit(&look, conf->store.path);
	if (!error && there)
		error = offline_fail(&look, outgrown_print(policy, look.pack, look.store),
				     conf->store.path);
	if (!error && there && look.staged) {
		error = offline_judge_policy(look.store, look.pack, look.staged, policy, message);
		if (error != BM_ECONF)
			error = offline_fail(&look, error, conf->store.path);
	}
	offline_close_look(&look);
	return error;
}

static int offline_read_trust(const struct offline_trust *files, uint8_t keys[][AUDIT_KEY_LEN],
			      char message[DAEMON_MESSAGE_LEN])
{
	for (size_t i = 0; i < files->n; i++) {
		int error = audit_read_key(files->files[i], keys[i]);

		if (!error)
			continue;
		snprintf(message, DAEMON_MESSAGE_LEN, "%.300s: no Ed25519 public key in PEM",
			 files->files[i]);
		return error;
	}
	return 0;
}

/* What other nodes at the same place print, too. */
static int offline_tell_digest(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	struct look look = {.message = message};
	struct changes_place place;
	uint8_t digest[DUMP_SHA256_LEN];
	char text[2 * DUMP_SHA256_LEN + 1];
	int error = offline_open_look(&look, conf, conf->store.path);

	if (!error)
		error = offline_fail(&look, dump_digest(look.store, digest, &place),
				     conf->store.path);
	offline_close_look(&look);
	if (error)
		return error;
	bytes_to_hex(digest, sizeof(digest), text);
	printf("change %" PRIu64 ": %s\n", place.sequence, text);
	return 0;
}

int offline_fsck(const struct conf *conf, const struct offline_trust *files, bool with_digest,
		 char message[DAEMON_MESSAGE_LEN])
{
	uint8_t keys[OFFLINE_MAX_KEYS][AUDIT_KEY_LEN];
	const struct audit_trust trust = {(const uint8_t(*)[AUDIT_KEY_LEN])keys, files->n};
	uint64_t entries;
	int error = offline_read_trust(files, keys, message);

	if (!error)
		error = offline_check_dir(conf, conf->store.path, files->n ? &trust : NULL, message,
					  &entries);
	if (!error)
		printf("%s: good, %" PRIu64 " audit entries%s\n", conf->store.path, entries,
		       files->n ? ", signatures judged" : "");
	if (!error && (with_digest || !strcmp(conf->store.log, "postgresql")))
		error = offline_tell_digest(conf, message);
	return error;
}

/* What is to be sealed goes through a pipe, from a thread that writes to the one that seals. */
struct feed {
	struct look *look;
	int (*write)(struct look *look, int fd);
	int to, error;
};

static void *offline_feed_seal(void *arg)
{
	struct feed *feed = arg;

	feed->error = feed->write(feed->look, feed->to);
	close(feed->to);
	return NULL;
}

static int offline_seal(struct feed *feed, int out, const char *public_key)
{
	pthread_t thread;
	int ends[2], error;

	if (pipe2(ends, O_CLOEXEC))
		return BM_EIO;
	feed->to = ends[1];
	if (pthread_create(&thread, NULL, offline_feed_seal, feed)) {
		close(ends[0]);
		close(ends[1]);
		return BM_ENOMEM;
	}
	error = envelope_seal(ends[0], out, public_key);
	/* A thread whose reader is gone ends with EPIPE. */
	close(ends[0]);
	pthread_join(thread, NULL);
	return error ? error : feed->error;
}

static int offline_write_sealed(struct look *look, int (*write)(struct look *look, int fd),
				const char *file, const char *public_key)
{
	struct feed feed = {.look = look, .write = write};
	int fd, error = unfinished_open(file, &fd);

	if (error)
		return offline_fail_file(look, error, file);
	error = offline_seal(&feed, fd, public_key);
	if (error == BM_EKEY)
		snprintf(look->message, DAEMON_MESSAGE_LEN, "%s: is no X25519 public key in PEM",
			 public_key);
	else if (error)
		offline_fail_file(look, error, file);
	else
		error = offline_fail_file(look, unfinished_keep(file, fd), file);
	if (error)
		unfinished_remove();
	close(fd);
	return error;
}

/* Checks the store, then writes it into a new file. */
static int offline_write_checked(struct look *look, const struct conf *conf,
				 int (*write)(struct look *look, int fd), const char *file,
				 const char *public_key)
{
	int error = offline_open_look(look, conf, conf->store.path);

	if (!error)
		error = offline_check(look, conf->store.path);
	return error ? error : offline_write_sealed(look, write, file, public_key);
}

static int offline_copy_store(struct look *look, int fd)
{
	return db_copy(look->db, fd);
}

static int offline_dump_store(struct look *look, int fd)
{
	return dump_write(look->store, clock_wall_ms(), fd, &look->counts);
}

int offline_backup(const struct conf *conf, const char *file, const char *public_key,
		   char message[DAEMON_MESSAGE_LEN])
{
	struct look look = {.message = message};
	int error = offline_write_checked(&look, conf, offline_copy_store, file, public_key);

	if (!error)
		printf("%s: backup of a store that was checked, %" PRIu64 " audit entries\n", file,
		       look.entries);
	offline_close_look(&look);
	return error;
}

static void offline_tell_counts(const char *path, const char *what,
				const struct dump_counts *counts)
{
	printf("%s: %s %" PRIu64 " galleries, %" PRIu64 " subjects, %" PRIu64
	       " encounters, %" PRIu64 " pictures\n",
	       path, what, counts->galleries, counts->subjects, counts->encounters, counts->images);
}

int offline_dump(const struct conf *conf, const char *file, const char *public_key,
		 char message[DAEMON_MESSAGE_LEN])
{
	struct look look = {.message = message};
	int error = offline_write_checked(&look, conf, offline_dump_store, file, public_key);

	if (!error)
		offline_tell_counts(file, "dump of", &look.counts);
	offline_close_look(&look);
	return error;
}

/* Where a backup is opened and checked, beside the place that it is for. */
struct site {
	char dir[4096], data[4200], lock[4200], owner[4200], target[4200];
};

static int offline_open_backup(struct look *look, const struct site *site, const char *file,
			       const char *private_key)
{
	int in = open(file, O_RDONLY | O_CLOEXEC), out, error;

	if (in < 0)
		return offline_fail_file(look, BM_EIO, file);
	out = open(site->data, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	error = out < 0 ? BM_EIO : envelope_open(in, out, private_key);
	if (error == BM_EKEY)
		snprintf(look->message, DAEMON_MESSAGE_LEN, "%s: is no X25519 private key in PEM",
			 private_key);
	else
		offline_fail_file(look, error, error == BM_EBACKUP ? file : site->data);
	if (!error && fsync(out))
		error = offline_fail_file(look, BM_EIO, site->data);
	if (out >= 0)
		close(out);
	close(in);
	return error;
}

/* A link is made only where there is nothing: whatever came meanwhile stays. */
static int offline_move_in(struct look *look, const struct conf *conf, const struct site *site)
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

/* Opens a store that is not in its place yet. */
static int offline_open_site(const struct conf *conf, const struct site *site,
			     enum db_scrubbing scrubbing, struct db **out, char reason[256])
{
	const struct db_options options = {
		.map_size = conf->store.map_size,
		.scrubbing = conf->store.scrub ? scrubbing : DB_NO_SCRUB,
	};

	return db_open(site->dir, &options, out, reason);
}

/* The role that a store had among others is not its copy's: that has what its configuration says.
 */
static int offline_forget_role(struct look *look, const struct conf *conf, const struct site *site)
{
	char reason[256] = "";
	struct db_txn txn;
	struct db *db;
	int error = offline_open_site(conf, site, DB_SCRUB_ALL, &db, reason);

	if (error)
		return offline_fail(look, error, site->dir);
	error = db_begin_write(db, &txn);
	if (!error) {
		/* A store of the version before has no role; it is upgraded when it is served. */
		if (changes_exist(&txn))
			changes_set_role(&txn, CHANGES_AS_CONFIGURED);
		changes_forget_standing(&txn);
		error = db_commit(&txn);
	}
	db_close(db);
	return offline_fail(look, error, site->dir);
}

static int offline_make_site(struct look *look, const struct conf *conf, struct site *site)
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

int offline_restore(const struct conf *conf, const char *file, const char *private_key,
		    char message[DAEMON_MESSAGE_LEN])
{
	struct look look = {.message = message};
	struct site site;
	uint64_t entries = 0;
	int error = offline_make_site(&look, conf, &site);

	if (error)
		return error;
	error = offline_open_backup(&look, &site, file, private_key);
	if (!error)
		error = offline_check_dir(conf, site.dir, NULL, message, &entries);
	if (!error)
		error = offline_forget_role(&look, conf, &site);
	if (!error)
		error = offline_move_in(&look, conf, &site);
	unfinished_remove();
	if (!error)
		printf("%s: restored and checked, %" PRIu64 " audit entries\n", conf->store.path,
		       entries);
	return error;
}

/* A dump is opened by a thread of its own: what is in it never touches the disk. */
struct opening {
	const char *private_key;
	int in, to, error;
};

static void *offline_open_sealed(void *arg)
{
	struct opening *opening = arg;

	opening->error = envelope_open(opening->in, opening->to, opening->private_key);
	close(opening->to);
	return NULL;
}

static int offline_load_opened(struct look *look, struct opening *opening)
{
	pthread_t thread;
	int ends[2], error;

	if (pipe2(ends, O_CLOEXEC))
		return BM_EIO;
	opening->to = ends[1];
	if (pthread_create(&thread, NULL, offline_open_sealed, opening)) {
		close(ends[0]);
		close(ends[1]);
		return BM_ENOMEM;
	}
	error = dump_load(look->store, look->db, clock_wall_ms(), ends[0], &look->counts);
	close(ends[0]);
	pthread_join(thread, NULL);
	/* A seal that is wrong ends the dump early; a pipe that nobody reads any more, the seal. */
	if ((!error || error == BM_EDUMP) && opening->error && opening->error != BM_EIO)
		error = opening->error;
	return error;
}

static int offline_load_file(struct look *look, const char *file, const char *private_key)
{
	struct opening opening = {.private_key = private_key,
				  .in = open(file, O_RDONLY | O_CLOEXEC)};
	int error;

	if (opening.in < 0)
		return offline_fail_file(look, BM_EIO, file);
	error = offline_load_opened(look, &opening);
	close(opening.in);
	if (error == BM_EKEY)
		snprintf(look->message, DAEMON_MESSAGE_LEN, "%s: is no X25519 private key in PEM",
			 private_key);
	else
		offline_fail(look, error, file);
	return error;
}

/* A new store beside the place that it is for. */
static int offline_load_site(struct look *look, const struct conf *conf, const struct site *site,
			     const char *file, const char *private_key)
{
	char reason[256] = "";
	int error = offline_open_inputs(look, conf);

	if (error)
		return error;
	error = offline_open_site(conf, site, DB_SCRUB, &look->db, reason);
	if (error)
		return offline_fail(look, error, *reason ? reason : site->dir);
	error = offline_open_galleries(look, site->dir);
	return error ? error : offline_load_file(look, file, private_key);
}

int offline_load(const struct conf *conf, const char *file, const char *private_key,
		 char message[DAEMON_MESSAGE_LEN])
{
	struct look look = {.message = message};
	struct site site;
	uint64_t entries;
	int error = offline_make_site(&look, conf, &site);

	if (error)
		return error;
	error = offline_load_site(&look, conf, &site, file, private_key);
	offline_close_look(&look);
	if (!error)
		error = offline_check_dir(conf, site.dir, NULL, message, &entries);
	if (!error)
		error = offline_move_in(&look, conf, &site);
	unfinished_remove();
	if (!error)
		offline_tell_counts(conf->store.path, "loaded and checked,", &look.counts);
	return error;
}
