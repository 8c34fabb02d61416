/*
 * What the daemon's program does with a store instead of serving it. All but the
 * restoring and loading work beside a daemon that serves the same store. With `salvage`, a command
 * carries all that is intact of a damaged store, and lists the rest.
 *
 * Errors: BM_E* with one line for people in the message.
 */
#ifndef DAEMON_OFFLINE_H
#define DAEMON_OFFLINE_H

#include "daemon.h"
#include "face/pack/pack.h"

#define OFFLINE_MAX_KEYS 8

/* Files of public keys that may have signed the audit log. */
struct offline_trust {
	const char *files[OFFLINE_MAX_KEYS];
	size_t n; /* 0 to judge no signature */
};

struct db;

/* Returns BM_ECONF if the store is missing because the command that makes it has not finished. */
int offline_check_finished(const struct conf *conf, char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/*
 * If the store lacks a change that it has had in this folder, this marks it as restored, which
 * makes a replay due. Call it before anything adds a change. It fills no message.
 */
int offline_notice_copy(const struct conf *conf, struct db *db) BM_MUST_CHECK;

/*
 * Checks all there is and prints every fault. BM_ECORRUPT when there was one. A node of a shared
 * log always prints its digest.
 */
int offline_fsck(const struct conf *conf, const struct offline_trust *trust, bool with_digest,
		 char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/*
 * BM_ECONF, and why, where the pack that the store uses does not support the policy. That of a
 * second model may have taken the place of the first one.
 */
int offline_judge_policy(struct gallery_store *store, const struct pack *pack,
			 const struct pack *staged, const struct policy *policy,
			 char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/*
 * The same, and BM_EMODEL where no pack can read a gallery of the store; 0 where there is no store
 * yet. Root becomes the store's owner for good, since it must not trust the files of another user.
 * Prints and counts the doubts about the policy. If a start would refuse it, `waits` gets the
 * reason. If there are a store and a staged pack, `serving` gets the digest of the model in use.
 */
int offline_check_models(const struct conf *conf, const struct policy *policy, size_t *doubts,
			 char waits[DAEMON_MESSAGE_LEN], uint8_t serving[PACK_SHA256_LEN],
			 char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;

struct nightly_rules;

/* The place of a backup: the timer's directory, or else a new file. */
struct offline_target {
	const struct nightly_rules *nightly;
	const char *file;
	/*
	 * If this file exists and its chain is intact, only the changes since the backup that wrote
	 * it are copied. It is then replaced. NULL for a backup that no other follows.
	 */
	const char *index;
};

/* Checks the store, then copies it as of one moment into a new file, sealed to a public key. */
int offline_backup(const struct conf *conf, const struct offline_target *target,
		   const char *public_key, bool salvage,
		   char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/* Prints what biomatchd-copy has to copy, and which register in the vault this store continues. */
int offline_plan_copy(const struct conf *conf, const char *dir, const char *public_key,
		      char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/* Records that the timer's newest backup is on another machine, by the sums on standard input. */
int offline_confirm_copy(const struct conf *conf, const char *dir,
			 char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/* Lets a restored store's backups go to the vault. */
int offline_resume_copy(const struct conf *conf, char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/* Writes PostgreSQL's backup of the shared log to standard output. Returns only after an error. */
int offline_log_backup(const struct conf *conf, char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/* Makes the store of a configuration that has none yet from a backup, once that is checked. */
int offline_restore(const struct conf *conf, const char *file, const char *private_key,
		    bool salvage, char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/*
 * The same with a dump, docs/formats.md#dumps, that another key, a later version or other software
 * can read: written from a store, and loaded where there is none yet, under the configuration's
 * key.
 */
int offline_dump(const struct conf *conf, const char *file, const char *public_key, bool salvage,
		 char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
int offline_load(const struct conf *conf, const char *file, const char *private_key,
		 char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;

/* Makes the store of a configuration that has none yet, with the galleries of its policy. */
int offline_create(const struct conf *conf, char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;

/* Makes the tables of the shared log that the configuration names. */
int offline_log_init(const struct conf *conf, char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/* Allows what this version can write to it, once every node knows that. */
int offline_log_upgrade(const struct conf *conf, char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/*
 * Brings the store's changes and remembered answers to a shared log that has none. If the log has
 * to be emptied first, it prints the SQL for that. A dry run does no more.
 */
int offline_log_seed(const struct conf *conf, bool is_dry_run,
		     char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;

#endif
