/* --backup. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/unfinished.h"
#include "offline_store.h"
#include "store/backup/backup.h"

_Static_assert(BACKUP_MESSAGE_LEN == DAEMON_MESSAGE_LEN, "one buffer serves both");

/* A backup that is being made. */
struct backup_job {
	struct offline_store offline;
	const char *file, *index; /* index is NULL if no incremental backup will follow */
	char new_index[PATH_MAX];
	int fd;
	struct envelope_key *recipient;
	struct backup_plan plan;
};

static int offline_fail_index(struct backup_job *job, const char *why)
{
	snprintf(job->offline.message, DAEMON_MESSAGE_LEN,
		 "%.300s: %s; remove it, and the next backup begins a new chain", job->index, why);
	return BM_EBACKUP;
}

/* Without an index, the backup is a whole one. */
static int offline_open_index(struct backup_job *job)
{
	const int fd = open(job->index, O_RDONLY | O_CLOEXEC);
	const char *why;
	int error;

	job->plan.keys = job->offline.keys;
	if (fd < 0)
		return errno == ENOENT ? 0 : offline_fail_file(&job->offline, BM_EIO, job->index);
	error = backup_index_open(fd, job->offline.keys, job->recipient, &job->plan.former, &why);
	return error == BM_EBACKUP ? offline_fail_index(job, why)
				   : offline_fail(&job->offline, error, job->index);
}

/* The backup file is opened last, because it is committed first. */
static int offline_open_outputs(struct backup_job *job)
{
	int error = 0;

	if (job->index) {
		snprintf(job->new_index, sizeof(job->new_index), "%s.new", job->index);
		/* A killed backup may have left this file. */
		(void)unlink(job->new_index);
		error = unfinished_open(job->new_index, &job->plan.index_fd);
	}
	if (error)
		return offline_fail_file(&job->offline, error, job->index);
	return offline_fail_file(&job->offline, unfinished_open(job->file, &job->fd), job->file);
}

/*
 * Commits the backup, then the index. After a power failure in between, the next backup builds on
 * the previous one, which is still valid.
 */
static int offline_keep_outputs(struct backup_job *job)
{
	int error =
		offline_fail_file(&job->offline, unfinished_keep(job->file, job->fd), job->file);

	if (error || !job->index)
		return error;
	if (unfinished_keep(job->new_index, job->plan.index_fd) ||
	    rename(job->new_index, job->index) || file_sync_directory(job->index))
		return offline_fail_file(&job->offline, BM_EIO, job->index);
	return 0;
}

static int offline_write_backup(struct backup_job *job)
{
	const char *slash = strrchr(job->file, '/');
	int error;

	job->plan.recipient = job->recipient;
	job->plan.put = envelope_put_file;
	job->plan.ctx = &job->fd;
	job->plan.name = slash ? slash + 1 : job->file;
	error = backup_write(job->offline.db, &job->plan);
	return error == BM_EBACKUP ? offline_fail_index(job, "is damaged")
				   : offline_fail_file(&job->offline, error, job->file);
}

static int offline_make_backup(struct backup_job *job, const struct conf *conf,
			       const char *public_key)
{
	struct offline_store *offline = &job->offline;
	int error = offline_open_outputs(job);

	if (!error)
		error = offline_open_recipient(offline, public_key, false, &job->recipient);
	if (!error)
		error = offline_open_snapshot(offline, conf, conf->store.path);
	if (!error && job->index)
		error = offline_open_index(job);
	if (!error)
		error = offline_check(offline, conf->store.path);
	if (!error)
		error = offline_write_backup(job);
	return error ? error : offline_keep_outputs(job);
}

int offline_backup(const struct conf *conf, const char *file, const char *index,
		   const char *public_key, bool salvage, char message[DAEMON_MESSAGE_LEN])
{
	struct backup_job job = {.offline = {.message = message, .salvage = salvage},
				 .file = file,
				 .index = index,
				 .fd = -1,
				 .plan = {.index_fd = -1}};
	const int begun = backup_status_begin(conf->store.path);
	const int error = offline_make_backup(&job, conf, public_key);

	backup_status_end(conf->store.path, begun, !error);
	if (!error)
		printf("%s: backup of a store that was checked, %" PRIu64 " audit entries%s%s\n",
		       file, job.offline.entries,
		       job.plan.former ? "; only the changes since " : "",
		       job.plan.former ? backup_index_name(job.plan.former) : "");
	unfinished_remove();
	if (job.fd >= 0)
		close(job.fd);
	if (job.plan.index_fd >= 0)
		close(job.plan.index_fd);
	backup_index_close(job.plan.former);
	envelope_key_close(job.recipient);
	offline_close_store(&job.offline);
	return error;
}
