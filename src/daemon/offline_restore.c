/* --restore, and a data.mdb that was put back by hand, which counts as restored. */
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/unfinished.h"
#include "base/utc.h"
#include "choice.h"
#include "offline_node.h"
#include "progress.h"
#include "store/audit/damage.h"
#include "store/audit/fork.h"
#include "store/backup/nightly.h"
#include "store/backup/series.h"
#include "store/changes/changes.h"
#include "timekeeper.h"

/* The chain has filled the message if one of its files is at fault. */
static int offline_fail_restoring(struct offline_store *offline, int error,
				  const struct staging_dir *staging)
{
	return *offline->message ? error : offline_fail_file(offline, error, staging->data);
}

static int offline_copy_data_file(struct backup_chain *chain, const struct staging_dir *staging)
{
	const int fd = open(staging->data, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int error = fd < 0 ? BM_EIO : backup_chain_copy_data_file(chain, fd);

	if (!error && fsync(fd))
		error = BM_EIO;
	if (fd >= 0)
		close(fd);
	return error;
}

static int offline_restore_records(struct offline_store *offline, const struct conf *conf,
				   const struct staging_dir *staging, struct backup_chain *chain)
{
	int error = offline_open_staging(offline, conf, staging, DB_SCRUB);

	if (!error)
		error = backup_chain_restore(chain, offline->db);
	db_close(offline->db);
	offline->db = NULL;
	return error;
}

struct restoring {
	struct offline_store offline;
	const struct conf *conf;
	struct staging_dir staging;
	enum db_scrubbing scrubbing; /* how much of the new file may hold deleted data */
	struct audit_fork fork;
	uint64_t entries, mended;
	bool had_peer;
	bool is_live; /* the backup comes from a running node, so nothing is lost */
};

static int offline_restore_staging(struct restoring *r, const char *file,
				   const struct envelope_key *key)
{
	int files[BACKUP_MOST_LINKS + 1];
	struct progress progress = {.step = "restoring the backup", .files = files};
	struct backup_chain *chain;
	int error = backup_chain_open(file, key, r->offline.message, &chain);

	if (!error) {
		progress.n_files = backup_chain_files(chain, files);
		/* --join prints its own lines, also without a terminal. */
		if (!r->is_live)
			progress_begin(&progress);
		r->fork.returned_to_ms = backup_chain_time_ms(chain);
		r->scrubbing = backup_chain_is_data_file(chain) ? DB_SCRUB_ALL : DB_SCRUB;
		error = backup_chain_is_data_file(chain)
				? offline_copy_data_file(chain, &r->staging)
				: offline_restore_records(&r->offline, r->conf, &r->staging, chain);
		progress_end(&progress);
	}
	error = offline_fail_restoring(&r->offline, error, &r->staging);
	backup_chain_close(chain);
	return error;
}

/* A node that has lost its dated key gets the one that travels with the backups. */
static int offline_restore_dated(struct restoring *r, const char *file,
				 const struct envelope_key *key)
{
	const char *own = r->conf->store.postgresql.dated_key;
	char dir[PATH_MAX], sealed[PATH_MAX];
	int error;

	if (!own || !access(own, F_OK))
		return 0;
	snprintf(dir, sizeof(dir), "%s", file);
	error = nightly_restore_dated(file_join(sealed, dirname(dir), NIGHTLY_DATED_KEY), key, own);
	if (!error)
		printf("%s: restored from %s\n", own, sealed);
	if (error != BM_EBACKUP)
		return offline_fail_file(&r->offline, error, own);
	snprintf(r->offline.message, DAEMON_MESSAGE_LEN,
		 "%.160s is missing, and %.160s cannot be opened with this key; copy the first "
		 "from another node, or the second from the backups; if neither exists, see "
		 "docs/recovery.md#all-nodes-are-lost",
		 own, sealed);
	return BM_ECONF;
}

/* The audit key is needed only if an entry is damaged. */
static int offline_mend_audit(struct restoring *r)
{
	struct keys *keys;
	int key_error, error = keys_open(r->conf->store.key, &keys);

	if (error)
		return offline_fail(&r->offline, error, r->conf->store.key);
	key_error = keys_open_signing(keys, r->conf->audit.key);
	error = audit_mend(r->offline.db, keys, &r->mended);
	keys_close(keys);
	if (error == BM_EKEY && key_error)
		return offline_fail(&r->offline, key_error, r->conf->audit.key);
	return offline_fail(&r->offline, error, r->staging.dir);
}

/* A backup of 1.0.0 does not have its own time. It returns to its last write. */
static int offline_date_fork(struct db_txn *txn, struct audit_fork *fork)
{
	struct changes_entry change;
	struct changes_place head;
	int64_t last_ms;
	const int error = audit_last_time(txn, &last_ms);

	fork->now_ms = clock_wall_ms();
	if (!changes_head(txn, &head) && !changes_get(txn, head.sequence, &change))
		fork->last_change_ms = change.time_ms;
	if (last_ms < fork->last_change_ms)
		last_ms = fork->last_change_ms;
	if (fork->returned_to_ms < last_ms)
		fork->returned_to_ms = last_ms;
	return error;
}

bool offline_shares_log(const struct conf *conf)
{
	return !strcmp(conf->store.log, "postgresql");
}

static bool offline_stands_alone(const struct conf *conf)
{
	return !offline_shares_log(conf) && !conf->follow.leader;
}

static int offline_mark_restored(struct restoring *r)
{
	struct db_txn txn;
	int error = db_begin_write(r->offline.db, &txn);

	if (error)
		return error;
	error = offline_date_fork(&txn, &r->fork);
	changes_mark_restored(&txn);
	r->had_peer = changes_origin(&txn).doubt == CHANGES_RESTORED_PAIRED;
	audit_fork_note(&txn, &r->fork);
	if (!r->is_live)
		audit_note_loss(&txn, r->fork.last_change_ms, !offline_stands_alone(r->conf));
	series_end(&txn);
	if (!error && !offline_shares_log(r->conf))
		error = audit_fork_enter(&txn);
	if (!error)
		error = db_commit(&txn);
	db_abort(&txn);
	return error;
}

static int offline_lacks_place(const struct conf *conf, struct db *db,
			       const struct changes_place *place, bool *out)
{
	struct changes_place head;
	struct db_txn txn;
	const int error = db_begin_read(db, &txn);

	if (error)
		return error;
	/* An empty node notes its loss itself, when it joins the shared log. */
	*out = !changes_head(&txn, &head) && (head.sequence || !offline_shares_log(conf)) &&
	       changes_find(&txn, place) == BM_EDIVERGED;
	db_abort(&txn);
	return 0;
}

int offline_notice_copy(const struct conf *conf, struct db *db)
{
	struct restoring r = {.offline.db = db, .conf = conf};
	struct changes_place place;
	bool went_back = false;
	int error = timekeeper_recall_place(conf->store.path, &place)
			    ? offline_lacks_place(conf, db, &place, &went_back)
			    : 0;

	if (error || !went_back)
		return error;
	log_error("store_went_back", "change=%" PRIu64 " message=%s", place.sequence,
		  offline_stands_alone(conf)
			  ? "data.mdb lacks this change, which it had before; put the newer file "
			    "back, or repeat the later erasures with biomatch audit replay"
			  : "data.mdb lacks this change, which it had before; unless it catches "
			    "up, repeat the later erasures with biomatch audit replay");
	/* In this order, a crash between the two only marks the store twice. */
	return offline_mark_restored(&r) ?: timekeeper_forget_place(conf->store.path);
}

static int offline_finish_staging(struct restoring *r)
{
	int error = offline_open_staging(&r->offline, r->conf, &r->staging, r->scrubbing);

	if (error)
		return error;
	if (r->offline.salvage)
		error = offline_mend_audit(r);
	if (!error)
		error = offline_fail(&r->offline, offline_mark_restored(r), r->staging.dir);
	if (!error && offline_shares_log(r->conf))
		error = offline_hand_over(&r->offline, r->conf);
	db_close(r->offline.db);
	return error;
}

static void offline_print_restored(const struct restoring *r)
{
	const int64_t seconds = r->fork.returned_to_ms / 1000;
	const char *when = offline_shares_log(r->conf) ? "if PostgreSQL was lost, too, "
			   : r->conf->follow.leader    ? "unless it catches up, "
						       : "";
	char time[UTC_SIZE] = "its beginning";

	if (seconds)
		utc_format_time(seconds, time);
	if (r->mended)
		printf("damaged audit entries that now have a signed substitute: %" PRIu64 "\n",
		       r->mended);
	printf("%s: restored and checked, %" PRIu64 " audit entries\n", r->conf->store.path,
	       r->entries);
	printf("the store returns to %s", time);
	if (!r->is_live)
		printf("; %srepeat later erasures with `biomatch audit replay`", when);
	putchar('\n');
	if (!r->is_live)
		puts("while that replay is due, calls that use stored faces fail with REPLAY_DUE; "
		     "if nobody was erased, run `biomatch audit replay --close`");
	if (offline_stands_alone(r->conf) && r->had_peer)
		puts("this store had a peer: it answers nothing until its standby shows that it "
		     "has no more, "
		     "or until `biomatch standby promote --force`");
}

/* Checks the store that was restored, and puts it in place. */
static int offline_complete_restore(struct restoring *r)
{
	char pack[DAEMON_MESSAGE_LEN] = "";
	int error = offline_check_dir(r->conf, r->staging.dir, r->offline.salvage,
				      r->offline.message, &r->entries);

	if (!error)
		error = offline_finish_staging(r);
	if (!error)
		choice_describe(r->conf, r->staging.dir, pack);
	if (!error && !r->is_live)
		error = offline_suspend_copy(&r->offline, r->conf);
	if (!error)
		error = offline_move_in(&r->offline, r->conf, &r->staging);
	if (!error)
		offline_print_restored(r);
	if (!error && *pack)
		puts(pack);
	return error;
}

int offline_restore_stream(const struct conf *conf, int fd, const struct envelope_key *key,
			   char message[DAEMON_MESSAGE_LEN])
{
	struct restoring r = {.offline.message = message, .conf = conf, .is_live = true};
	int error = offline_make_staging(&r.offline, conf, "--join", &r.staging);
	char path[32];

	if (error)
		return error;
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	error = offline_restore_staging(&r, path, key) ?: offline_complete_restore(&r);
	unfinished_remove();
	return error;
}

int offline_restore(const struct conf *conf, const char *file, const char *private_key,
		    bool salvage, char message[DAEMON_MESSAGE_LEN])
{
	struct restoring r = {.offline = {.message = message, .salvage = salvage}, .conf = conf};
	struct envelope_key *key = NULL;
	int error = offline_make_staging(&r.offline, conf, "--restore", &r.staging);

	if (error)
		return error;
	error = offline_open_recipient(&r.offline, private_key, true, &key);
	if (!error)
		error = offline_restore_dated(&r, file, key);
	if (!error)
		error = offline_restore_staging(&r, file, key);
	envelope_key_close(key);
	if (!error)
		error = offline_complete_restore(&r);
	unfinished_remove();
	if (!error)
		offline_await_next_second();
	return error;
}
