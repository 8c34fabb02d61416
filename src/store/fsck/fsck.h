/*
 * The check of a whole store: pages, galleries, items, audit log, remembered requests and change
 * log. It reads everything in one transaction, so open a store that is being written on a snapshot
 * of its db (db_snapshot_open).
 *
 * Thread: any.
 * Errors: BM_ENOMEM, and those of db. A fault of the store is reported, and is no error. But a lost
 * page ends the check with BM_ECORRUPT.
 * Owns: nothing.
 */
#ifndef STORE_FSCK_FSCK_H
#define STORE_FSCK_FSCK_H

#include <stdbool.h>
#include <stdint.h>

#include "biomatch/error.h"

struct audit_trust;
struct gallery_store;
struct keys;
struct db;
struct mend;

struct fsck {
	const struct audit_trust *trust; /* NULL if signatures are not checked */
	/* Gets a line for each fault, without a subject id, and rarely a remark that is no fault.
	 */
	void (*report)(void *ctx, const char *line);
	void *ctx;
	bool is_for_copy; /* skips the faults of pages that a copy of the records leaves behind */

	uint64_t faults;
	uint64_t gallery_faults; /* the faults in galleries and items, which a dump holds */
	bool has_leak;           /* one of the faults: pages are neither used nor free */
	uint64_t entries;        /* of the audit log */
};

/* Fills the counts of *fsck. */
int fsck_store(struct gallery_store *store, const struct keys *keys,
	       struct fsck *fsck) BM_MUST_CHECK;

/*
 * Mends all but the audit log's entries, in one transaction of the store's only writer, and leaves
 * the entry "mend" if it has changed something. After an error the store is as before.
 */
int fsck_mend(struct gallery_store *store, struct db *db, const struct keys *keys,
	      struct mend *mend) BM_MUST_CHECK;

#endif
