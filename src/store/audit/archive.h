/*
 * Archives: a stretch of the audit log in a file of its own, which ends with a checkpoint and has
 * an index by pseudonym. The file is an AuditArchive of audit.proto. audit_export_open reads its
 * entries.
 *
 * Thread: an object from one at a time.
 * Errors: BM_EAUDIT for a file that is damaged or was changed, BM_EIO with errno, BM_ENOMEM.
 * Owns: take borrows the entry until it returns.
 */
#ifndef STORE_AUDIT_ARCHIVE_H
#define STORE_AUDIT_ARCHIVE_H

#include "audit.h"

/* The summary that an archive stores. It is unchecked until audit_archive_verify has run. */
struct audit_archive_summary {
	uint64_t first;
	struct audit_receipt head;
	uint64_t blocks; /* the number of index blocks */
};
/* Reads the beginning and the end of a file. Returns BM_EINVAL if it is not an archive. */
int audit_archive_describe(const char *path, struct audit_archive_summary *out) BM_MUST_CHECK;

struct audit_archiver;
/* Begins an archive in an empty file, which stays the caller's. */
int audit_archiver_open(FILE *file, uint64_t first, struct audit_archiver **out) BM_MUST_CHECK;
void audit_archiver_close(struct audit_archiver *archiver);
/* Adds the next entry. */
int audit_archiver_add(struct audit_archiver *archiver, struct bytes packed) BM_MUST_CHECK;
/* Returns the last checkpoint that was added; its number is 0 if there is none. */
const struct audit_receipt *audit_archiver_head(const struct audit_archiver *archiver);
/* Drops the entries after that checkpoint, and writes the index and the summary. */
int audit_archiver_finish(struct audit_archiver *archiver) BM_MUST_CHECK;

/*
 * Checks every byte of an archive: the entries form one chain up to a signed head, and the index
 * and the summary follow from them. receipt is looked for on the way; NULL for none.
 */
int audit_archive_verify(const char *path, const struct audit_trust *trust,
			 const struct audit_receipt *receipt,
			 struct audit_verdict *out) BM_MUST_CHECK;

struct audit_finder {
	const struct audit_trust *trust;
	const uint8_t (*pseudonyms)[KEYS_PSEUDONYM_LEN];
	size_t n_pseudonyms;
	int (*take)(void *ctx, struct bytes entry); /* anything but 0 ends the search */
	void *ctx;
	struct audit_chain chain; /* after BM_EAUDIT: the fault */
};
/*
 * Calls take for the entries that have one of the pseudonyms, oldest first. Each was checked along
 * the chain up to the next signature. Nothing else is read but a few blocks of the index.
 */
int audit_archive_find(const char *path, struct audit_finder *finder) BM_MUST_CHECK;

#endif
