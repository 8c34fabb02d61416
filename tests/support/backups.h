/*
 * Backups of a store in a directory of the test, and a checksum of a store to compare them by.
 */
#ifndef TESTS_BACKUPS_H
#define TESTS_BACKUPS_H

#include <fcntl.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/backup/backup.h"

struct backups {
	const char *dir;
	const struct keys *keys;
	struct envelope_key *key;
	char message[BACKUP_MESSAGE_LEN];
};

static inline const char *backups_path(const struct backups *b, const char *name, char out[256])
{
	snprintf(out, 256, "%s/%s", b->dir, name);
	return out;
}

/* Makes a new P-256 key in backup.key. */
static inline int backups_init(struct backups *b, const char *dir, const struct keys *keys)
{
	EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
	char path[256];
	FILE *file;
	bool written;

	*b = (struct backups){.dir = dir, .keys = keys};
	file = fopen(backups_path(b, "backup.key", path), "we");
	written = file && key && !fchmod(fileno(file), 0600) &&
		  PEM_write_PrivateKey(file, key, NULL, NULL, 0, NULL, NULL);
	EVP_PKEY_free(key);
	if (file && fclose(file))
		written = false;
	return written ? envelope_key_open_private(path, &b->key) : BM_EIO;
}

static inline int backups_create(const struct backups *b, const char *name)
{
	char path[256];

	return open(backups_path(b, name, path), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
}

/* Writes the backup `name` of a snapshot, and name.index. It follows `former` unless that is NULL.
 */
static inline int backups_write(struct backups *b, struct db *snapshot, const char *name,
				const char *former)
{
	struct backup_plan plan = {.recipient = b->key,
				   .put = envelope_put_file,
				   .keys = b->keys,
				   .name = name,
				   .dir = b->dir};
	char index[64], path[256];
	int fd = backups_create(b, name), error = 0;
	const char *why;

	plan.ctx = &fd;
	snprintf(index, sizeof(index), "%s.index", name);
	plan.index_fd = backups_create(b, index);
	snprintf(index, sizeof(index), "%s.index", former ? former : "");
	if (former)
		error = backup_index_open(open(backups_path(b, index, path), O_RDONLY | O_CLOEXEC),
					  b->keys, b->key, &plan.former, &why);
	if (!error)
		error = backup_write(snapshot, &plan);
	memcpy(b->message, plan.broken, sizeof(b->message));
	backup_index_close(plan.former);
	close(plan.index_fd);
	close(fd);
	return error;
}

static inline int backups_make(struct backups *b, struct db *live, const char *name,
			       const char *former)
{
	struct db *snapshot = NULL;
	int error = db_snapshot_open(live, &snapshot);

	if (!error)
		error = backups_write(b, snapshot, name, former);
	db_close(snapshot);
	return error;
}

/* A checksum of all records; 0 on error. */
static inline uint64_t backups_sum(struct db *db)
{
	uint64_t sums[4] = {1};
	struct db_each each;
	struct db_txn txn;

	if (db_begin_read(db, &txn))
		return 0;
	for (sums[1] = 0; sums[1] < DB_TABLES; sums[1]++) {
		for (db_each_open_all(&txn, (enum db_table)sums[1], &each); db_each_next(&each);) {
			sums[2] = bytes_checksum(each.key.data, each.key.len);
			sums[3] = bytes_checksum(each.value.data, each.value.len);
			sums[0] = bytes_checksum(sums, sizeof(sums));
		}
		db_each_close(&each);
	}
	db_abort(&txn);
	return txn.error ? 0 : sums[0];
}

/* Restores a backup to the directory "restored", and returns the checksum of that store. */
static inline int backups_restore(struct backups *b, const char *name, uint64_t *sum)
{
	struct backup_chain *chain = NULL;
	struct db *db = NULL;
	char path[256];
	int error;

	(void)unlink(backups_path(b, "restored/data.mdb", path));
	(void)mkdir(backups_path(b, "restored", path), 0700);
	error = db_open(path, &(struct db_options){256 << 20, DB_SCRUB}, &db, b->message);
	if (!error)
		error = backup_chain_open(backups_path(b, name, path), b->key, b->message, &chain);
	if (!error)
		error = backup_chain_restore(chain, db);
	*sum = error ? 0 : backups_sum(db);
	backup_chain_close(chain);
	db_close(db);
	return error;
}

static inline uint64_t backups_size(const struct backups *b, const char *name)
{
	char path[256];
	struct stat st;

	return stat(backups_path(b, name, path), &st) ? 0 : (uint64_t)st.st_size;
}

#endif
