/* --restore. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base/unfinished.h"
#include "offline_store.h"
#include "store/backup/backup.h"
#include "store/changes/changes.h"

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

/* *scrubbing says how much of the new file may hold deleted data. */
static int offline_restore_staging(struct offline_store *offline, const struct conf *conf,
				   const struct staging_dir *staging, const char *file,
				   const struct envelope_key *key, enum db_scrubbing *scrubbing)
{
	struct backup_chain *chain;
	int error = backup_chain_open(file, key, offline->message, &chain);

	*scrubbing = !error && backup_chain_is_data_file(chain) ? DB_SCRUB_ALL : DB_SCRUB;
	if (!error)
		error = backup_chain_is_data_file(chain)
				? offline_copy_data_file(chain, staging)
				: offline_restore_records(offline, conf, staging, chain);
	error = offline_fail_restoring(offline, error, staging);
	backup_chain_close(chain);
	return error;
}

/* The role that a store had among others is not its copy's: that has what its configuration says.
 */
static int offline_forget_role(struct offline_store *offline, const struct conf *conf,
			       const struct staging_dir *staging, enum db_scrubbing scrubbing)
{
	struct db_txn txn;
	int error = offline_open_staging(offline, conf, staging, scrubbing);

	if (error)
		return error;
	error = db_begin_write(offline->db, &txn);
	if (!error) {
		/* A store of the version before has no role; it is upgraded when it is served. */
		if (changes_exist(&txn))
			changes_set_role(&txn, CHANGES_AS_CONFIGURED);
		changes_forget_standing(&txn);
		error = db_commit(&txn);
	}
	db_close(offline->db);
	return offline_fail(offline, error, staging->dir);
}

int offline_restore(const struct conf *conf, const char *file, const char *private_key,
		    bool salvage, char message[DAEMON_MESSAGE_LEN])
{
	struct offline_store offline = {.message = message, .salvage = salvage};
	struct envelope_key *key = NULL;
	enum db_scrubbing scrubbing = DB_SCRUB_ALL;
	struct staging_dir staging;
	uint64_t entries = 0;
	int error = offline_make_staging(&offline, conf, &staging);

	if (error)
		return error;
	error = offline_open_recipient(&offline, private_key, true, &key);
	if (!error)
		error = offline_restore_staging(&offline, conf, &staging, file, key, &scrubbing);
	envelope_key_close(key);
	if (!error)
		error = offline_check_dir(conf, staging.dir, salvage, message, &entries);
	if (!error)
		error = offline_forget_role(&offline, conf, &staging, scrubbing);
	if (!error)
		error = offline_move_in(&offline, conf, &staging);
	unfinished_remove();
	if (!error)
		printf("%s: restored and checked, %" PRIu64 " audit entries\n", conf->store.path,
		       entries);
	return error;
}
