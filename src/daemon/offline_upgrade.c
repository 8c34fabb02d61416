#include "offline_upgrade.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sysexits.h>
#include <unistd.h>

#include "base/conf/yaml.h"
#include "base/crypto.h"
#include "base/file.h"
#include "base/keysource.h"
#include "base/spawning.h"
#include "base/unfinished.h"
#include "base/version.h"
#include "choice.h"
#include "offline_policy.h"
#include "policy/policy.h"
#include "process.h"
#include "reload.h"
#include "store/audit/fork.h"
#include "store/changes/changes.h"

#define UPGRADE_FILE_MAX ((size_t)16 << 20)

/* A running file, and the one that is prepared beside it. */
struct upgrade_file {
	const char *path;
	char new_path[PATH_MAX];
	char *text, *new_text; /* new_text is NULL if the file stays as it is */
};

struct upgrade_check {
	struct upgrade_file conf, policy;
	struct offline_policy stored; /* all zeros unless two persons decide */
	bool is_replay_due;
};

static int upgrade_fail(int error, const char *message)
{
	(void)fflush(stdout);
	fprintf(stderr, "biomatchd: %s\n", *message ? message : bm_error_text(error));
	return process_exit_status(error);
}

static int upgrade_fail_file(const char *path)
{
	char message[PATH_MAX + 128];

	snprintf(message, sizeof(message), "%s: %s%s", path, strerror(errno),
		 errno == EACCES ? "; run this as root" : "");
	return upgrade_fail(BM_EIO, message);
}

static int upgrade_read_file(const char *path, struct upgrade_file *out)
{
	size_t len;
	int error;

	out->path = path;
	snprintf(out->new_path, sizeof(out->new_path), "%s.new", path);
	if (file_read(path, UPGRADE_FILE_MAX, (uint8_t **)&out->text, &len))
		return upgrade_fail_file(path);
	error = file_read(out->new_path, UPGRADE_FILE_MAX, (uint8_t **)&out->new_text, &len);
	if (error && (error != BM_EIO || errno != ENOENT))
		return upgrade_fail_file(out->new_path);
	return EX_OK;
}

/* Returns the path of the file that the new release will get. */
static const char *upgrade_coming(const struct upgrade_file *file)
{
	return file->new_text ? file->new_path : file->path;
}

/* The checks of --check-config. They give up the right to read the keys, so a child makes them. */
static int upgrade_check_inputs(const struct conf *given)
{
	char message[DAEMON_MESSAGE_LEN] = "";
	struct conf conf = *given;
	int error, status;
	pid_t pid;

	/* The installed face worker is the former release's, and need not understand this one. */
	conf.face.program = NULL;
	(void)fflush(stdout);
	pid = fork();
	if (pid) {
		status = spawn_wait(pid);
		return status < 0 || status > 128
			       ? upgrade_fail(BM_EINTERNAL, "the check did not end")
			       : status;
	}
	error = daemon_check(&conf, message);
	if (!error && *message)
		printf("warning: %s\n", message);
	(void)fflush(stdout);
	_exit(error ? upgrade_fail(error, message) : EX_OK);
}

static int upgrade_read_replay(const struct conf *conf, bool *is_due,
			       char message[DAEMON_MESSAGE_LEN])
{
	struct db_txn txn;
	struct db *db;
	int error = db_open_reader(conf->store.path, conf->store.map_size, &db, message);

	if (error)
		return error;
	error = db_begin_read(db, &txn);
	if (!error) {
		const bool may_catch_up =
			!strcmp(conf->store.log, "postgresql") ||
			(conf->follow.leader && changes_role(&txn) != CHANGES_PROMOTED);
		const struct audit_replay_due due = audit_replay_due(&txn);

		*is_due = audit_awaits_replay(due, may_catch_up) &&
			  !audit_awaits_after_promotion(due);
		error = txn.error;
		db_abort(&txn);
	}
	db_close(db);
	return error;
}

static int upgrade_read_store(const struct conf *given, struct upgrade_check *check)
{
	struct keysource_copy key = {.fd = -1};
	char message[DAEMON_MESSAGE_LEN] = "";
	struct conf conf = *given;
	int error;

	if (access(PATH_IN(conf.store.path, "data.mdb"), F_OK) && errno == ENOENT)
		return EX_OK;
	error = keysource_copy(conf.store.key, &key);
	if (error)
		return upgrade_fail(
			keysource_explain(conf.store.key, error, message, sizeof(message)),
			message);
	if (key.fd >= 0)
		conf.store.key = key.path;
	error = process_work_as_owner(conf.store.path)
			? BM_EIO
			: upgrade_read_replay(&conf, &check->is_replay_due, message);
	if (!error && daemon_has_two_persons(&conf))
		error = offline_read_policy(&conf, &check->stored, message);
	if (key.fd >= 0)
		close(key.fd);
	return error ? upgrade_fail(error, message) : EX_OK;
}

/* diff(1) may be unable to read the files themselves. Returns a descriptor, or -1. */
static int upgrade_pass_text(const char *text)
{
	const int fd = memfd_create("text", MFD_CLOEXEC);

	if (fd < 0 || !file_write_full(fd, text, strlen(text)))
		return fd;
	close(fd);
	return -1;
}

static int upgrade_print_difference(const char *name, const char *text,
				    const struct upgrade_file *file)
{
	const char *coming = file->new_text ?: file->text;
	const char *const argv[] = {"diff",
				    "--unified=0",
				    "--show-function-line=name:",
				    "--label",
				    name,
				    "--label",
				    upgrade_coming(file),
				    "/proc/self/fd/3",
				    "/proc/self/fd/4",
				    NULL};
	int from, to, status = -1;

	if (!strcmp(text, coming))
		return EX_OK;
	(void)fflush(stdout);
	from = upgrade_pass_text(text);
	to = upgrade_pass_text(coming);
	if (from >= 0 && to >= 0) {
		const struct spawn how = {.argv = argv,
					  .fds = {SPAWN_SAME, SPAWN_SAME, SPAWN_SAME, from, to},
					  .n_fds = 5};

		status = spawn_wait(spawn_start(&how, NULL));
	}
	if (from >= 0)
		close(from);
	if (to >= 0)
		close(to);
	return status == 1
		       ? EX_OK
		       : upgrade_fail(BM_EIO, "the differences cannot be printed; install diff");
}

static int upgrade_print_differences(const struct upgrade_check *check)
{
	const struct upgrade_file *policy = &check->policy;
	const char *stored = check->stored.text;

	return upgrade_print_difference(check->conf.path, check->conf.text, &check->conf)
		       ?: upgrade_print_difference(stored ? "the version in force" : policy->path,
						   stored ?: policy->text, policy);
}

static int upgrade_record_text(int fd, const char *before, const char *text, const char *name)
{
	uint8_t digest[SHA256_DIGEST_LENGTH];
	char hex[2 * sizeof(digest) + 1];

	if (!text)
		return 0;
	if (!EVP_Digest(text, strlen(text), digest, NULL, crypto_sha256(), NULL))
		return BM_ENOMEM;
	bytes_to_hex(digest, sizeof(digest), hex);
	return dprintf(fd, "%s%s  %s\n", before, hex, name) < 0 ? BM_EIO : 0;
}

static int upgrade_record_file(int fd, const struct upgrade_file *file)
{
	return upgrade_record_text(fd, "", file->text, file->path)
		       ?: upgrade_record_text(fd, "", file->new_text, file->new_path);
}

static int upgrade_record(int fd, const struct upgrade_check *check)
{
	if (dprintf(fd, "# biomatchd %s\n", bm_version) < 0)
		return BM_EIO;
	return upgrade_record_text(fd, "# ", check->stored.text, "the version in force")
		       ?: upgrade_record_file(fd, &check->conf)
			  ?: upgrade_record_file(fd, &check->policy);
}

/* Goes on after a fault, so that one run names all that the operator has to do. */
static int upgrade_judge(struct upgrade_check *check, const struct conf *conf)
{
	struct choice choice;
	int status = upgrade_read_file(conf->policy.file, &check->policy), next;

	if (status)
		return status;
	choice_init(&choice, conf);
	if (check->policy.new_text)
		choice.conf.policy.file = check->policy.new_path;
	status = upgrade_check_inputs(&choice.conf);
	next = upgrade_read_store(conf, check) ?: upgrade_print_differences(check);
	if (check->is_replay_due)
		next = upgrade_fail(BM_ECONF,
				    "a replay is due since a restore, so the new release would "
				    "compare with no stored face; run 'biomatch audit replay', or "
				    "'biomatch audit replay --close' if nothing was lost");
	if (check->stored.has_scheduled)
		next = upgrade_fail(BM_ECONF,
				    "a version of the policy is scheduled; wait until it is in "
				    "force, and make the new file from its text");
	return status ?: next;
}

/* Lists the faults of the policy that a refused configuration names, as far as they need no pack.
 */
static void upgrade_judge_policy_alone(const char *conf_path)
{
	char message[DAEMON_MESSAGE_LEN] = "", folder[PATH_MAX], path[PATH_MAX];
	struct upgrade_file file = {0};
	struct yaml_tree *tree;
	struct policy *policy;
	const char *name;
	int error;

	if (yaml_tree_open(conf_path, &tree, message))
		return;
	name = yaml_find_text(yaml_find(yaml_tree_root(tree), "policy"), "file");
	if (!*name)
		name = "policy.yaml";
	snprintf(folder, sizeof(folder), "%s", conf_path);
	if (!upgrade_read_file(*name == '/' ? name : file_join(path, dirname(folder), name),
			       &file)) {
		error = policy_open(upgrade_coming(&file), NULL, &policy, message);
		if (error)
			(void)upgrade_fail(error, message);
		else
			policy_close(policy);
	}
	free(file.new_text);
	free(file.text);
	yaml_tree_close(tree);
}

int offline_check_upgrade(const char *conf_path)
{
	char path[PATH_MAX], message[CONF_MESSAGE_LEN] = "";
	struct upgrade_check check = {0};
	struct conf *conf = NULL;
	int fd, status;

	unfinished_end_on_signals();
	snprintf(path, sizeof(path), "%s.checked", conf_path);
	/* Opened first: the record has to be root's, and an earlier one ends with this check. */
	fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd < 0)
		return upgrade_fail_file(path);
	status = upgrade_read_file(conf_path, &check.conf);
	if (!status) {
		const int error = conf_open(upgrade_coming(&check.conf), &conf, message);

		status = error ? upgrade_fail(error, message) : upgrade_judge(&check, conf);
		if (error)
			upgrade_judge_policy_alone(upgrade_coming(&check.conf));
	}
	if (!status && upgrade_record(fd, &check))
		status = upgrade_fail_file(path);
	if (close(fd) && !status)
		status = upgrade_fail_file(path);
	if (status && unlink(path))
		(void)upgrade_fail_file(path);
	if (status)
		fprintf(stderr,
			"The upgrade is not prepared. Leave the running files as they are: correct "
			"a copy, FILE.new, and check again.\n");
	else
		printf("The upgrade to %s is prepared.\n", bm_version);
	free(check.stored.text);
	free(check.policy.new_text);
	free(check.policy.text);
	free(check.conf.new_text);
	free(check.conf.text);
	if (conf)
		conf_close(conf);
	return status;
}
