/*
 * Shared parts of the offline commands: reading a store, creating a store, and error messages. A
 * function that fails has filled the message.
 */
#ifndef DAEMON_OFFLINE_STORE_H
#define DAEMON_OFFLINE_STORE_H

#include "offline.h"
#include "store/audit/audit.h"
#include "store/db/db.h"
#include "store/keys/envelope.h"

/* A store that an offline command has opened. */
struct offline_store {
	struct keys *keys;
	struct pack *pack, *staged; /* staged is a second model's pack, or NULL */
	struct db *live, *db;       /* if db is a snapshot, live is its store */
	struct gallery_store *store;
	uint64_t faults, entries;
	bool salvage;          /* faults are listed, and do not stop the command */
	bool is_for_dump;      /* nor do those in the logs, which a dump does not hold */
	bool checks_all_pages; /* even for faults that a copy of the records leaves behind */
	char *message;
	const struct audit_trust *trust; /* NULL if signatures are not checked */
};

/* Both return the error, and fill the message unless it is 0. The second adds errno's text. */
int offline_fail(struct offline_store *offline, int error, const char *what);
int offline_fail_file(struct offline_store *offline, int error, const char *path);
/* Like offline_fail, for work that sorts in a file (base/sorter.h). */
int offline_fail_sorting(struct offline_store *offline, int error, const char *what);

bool offline_shares_log(const struct conf *conf);
struct nightly;
/* Returns whether the dated key travels with the backups of this directory. */
bool offline_seals_dated(const struct conf *conf, const struct nightly *nightly);

/* Opens the keys and the packs. */
int offline_open_inputs(struct offline_store *offline, const struct conf *conf) BM_MUST_CHECK;
int offline_open_galleries(struct offline_store *offline, const char *dir) BM_MUST_CHECK;
/* Opens the store in dir for short reads, after the inputs. */
int offline_open_store(struct offline_store *offline, const struct conf *conf,
		       const char *dir) BM_MUST_CHECK;
/* Opens the inputs and a snapshot of the store. */
int offline_open_snapshot(struct offline_store *offline, const struct conf *conf,
			  const char *dir) BM_MUST_CHECK;
/*
 * Returns the error of the work on a snapshot, unless the store was replaced meanwhile. Then
 * neither a success nor a fault can be believed.
 */
int offline_end_snapshot(struct offline_store *offline, int error) BM_MUST_CHECK;
void offline_close_store(struct offline_store *offline);
int offline_open_recipient(struct offline_store *offline, const char *path, bool is_private,
			   struct envelope_key **out) BM_MUST_CHECK;

/* Prints every fault. Returns BM_ECORRUPT if there was one, unless the command salvages. */
int offline_check(struct offline_store *offline, const char *dir) BM_MUST_CHECK;
/* Like offline_check, for a store that is not open. Counts its audit entries in *entries. */
int offline_check_dir(const struct conf *conf, const char *dir, bool salvage, char *message,
		      uint64_t *entries) BM_MUST_CHECK;

/* Returns BM_EIO if the configured store exists. */
int offline_check_vacant(const struct conf *conf, char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;

/* A new store is built and checked in this directory, beside its final place. */
struct staging_dir {
	char dir[4096], data[4200], lock[4200], owner[4200], target[4200];
};

/*
 * Fails if the configured store already exists. unfinished_remove removes the directory.
 *
 * `option` names the command that fills the store. Until offline_move_in, a file keeps that name,
 * so that nobody makes an empty store instead, however the command ends. NULL is for a command that
 * makes an empty store itself.
 */
int offline_make_staging(struct offline_store *offline, const struct conf *conf, const char *option,
			 struct staging_dir *staging) BM_MUST_CHECK;
/* Opens offline->db in the staging directory, for writing. */
int offline_open_staging(struct offline_store *offline, const struct conf *conf,
			 const struct staging_dir *staging,
			 enum db_scrubbing scrubbing) BM_MUST_CHECK;
int offline_move_in(struct offline_store *offline, const struct conf *conf,
		    const struct staging_dir *staging) BM_MUST_CHECK;
/* Keeps the store that is about to be put in place away from the vault, until --resume-copy. */
int offline_suspend_copy(struct offline_store *offline, const struct conf *conf) BM_MUST_CHECK;
/*
 * Waits for the clock's next second, after a restore or a load has set the audit log's numbers
 * back. Saved lines have whole seconds, and a replay orders the entries of one second by their
 * numbers.
 */
void offline_await_next_second(void);

#endif
