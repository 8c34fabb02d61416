/* --confirm-copy, --resume-copy and --log-backup: the store's owner's part in a copy to the vault.
 */
#include <stdlib.h>
#include <unistd.h>

#include "offline_node.h"
#include "store/backup/nightly.h"
#include "store/sharedlog/dump.h"

int offline_confirm_copy(const struct conf *conf, const char *dir, char message[DAEMON_MESSAGE_LEN])
{
	struct offline_store offline = {.message = message};
	struct nightly *nightly = NULL;
	char *sums = NULL;
	size_t room = 0;
	int error;

	/* The other machine may take long, so the directory is locked only afterwards. */
	if (isatty(STDIN_FILENO) || getdelim(&sums, &room, '\0', stdin) <= 0 || ferror(stdin)) {
		snprintf(message, DAEMON_MESSAGE_LEN,
			 "standard input has no sums that can be read; pass the output of "
			 "sha256sum for all files "
			 "of the copy");
		error = BM_EBACKUP;
	} else {
		error = nightly_open(&(struct nightly_rules){.dir = dir}, conf->store.path,
				     &nightly);
	}
	if (!error)
		error = nightly_confirm(nightly, sums, conf->store.postgresql.dated_key, message);
	if (!error)
		printf("%s: the copy is confirmed%s\n", message,
		       backup_is_copy_suspended(conf->store.path)
			       ? ", but counts only after `biomatchd --resume-copy`"
			       : "");
	else if (error != BM_EBACKUP)
		error = offline_fail_file(&offline, error, dir);
	nightly_close(nightly);
	free(sums);
	return error;
}

int offline_resume_copy(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	struct offline_store offline = {.message = message};
	const int error = backup_resume_copy(conf->store.path);

	if (!error)
		printf("%s: this store's backups may go to the vault\n", conf->store.path);
	return offline_fail_file(&offline, error, conf->store.path);
}

int offline_open_log(struct offline_store *offline, const struct conf *conf, struct sharedlog **out)
{
	struct sharedlog_options options = {.conninfo = conf->store.postgresql.conninfo,
					    .node = conf->store.postgresql.node,
					    .dated_key = conf->store.postgresql.dated_key};
	const int error = keys_open(conf->store.key, &offline->keys);

	if (error)
		return offline_fail(offline, error, conf->store.key);
	options.keys = offline->keys;
	return sharedlog_open(&options, out);
}

int offline_log_backup(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	struct offline_store offline = {.message = message};
	struct sharedlog *log = NULL;
	const char *why = "";
	int error;

	if (!offline_shares_log(conf) || isatty(STDOUT_FILENO)) {
		snprintf(message, DAEMON_MESSAGE_LEN,
			 "--log-backup is for a node with store.log: postgresql, and its standard "
			 "output must be no terminal");
		return BM_ECONF;
	}
	error = offline_open_log(&offline, conf, &log)
			?: sharedlog_exec_dump(log, offline_log_deadline(conf), &why);
	if (*why)
		snprintf(message, DAEMON_MESSAGE_LEN, "%s", why);
	sharedlog_close(log);
	offline_close_store(&offline);
	return error;
}
