/*
 * Damaged pages: how they are found and reported, and how the intact ones are read without them.
 * Trees are never repaired. docs/runbook.md#a-damaged-page has the operator's view.
 *
 * Thread: that of the transaction or snapshot.
 * Errors: BM_ENOMEM, and those of db. Damage that a function looks for is no error.
 * Owns: nothing.
 */
#ifndef STORE_DB_PAGES_H
#define STORE_DB_PAGES_H

#include "db.h"

#define PAGES_ADVICE_LEN 200

struct pages_check {
	/*
	 * If this is false, only pages that point to other pages are read, and leaks are not found.
	 */
	bool is_thorough;
	void (*report)(void *ctx, const char *line); /* may be NULL */
	void *ctx;

	uint64_t lost;     /* faults that make records unreadable */
	uint64_t misfiled; /* faults that would let a write destroy records */
	uint64_t leaked;   /* pages that are neither used nor free */
	uint64_t mendable; /* faults that pages_mend_headers and pages_mend_pieces remove */
};

/*
 * Checks in a read transaction that each page is used or free exactly once. It needs four bits of
 * memory for each page.
 */
int pages_check(struct db_txn *txn, struct pages_check *check) BM_MUST_CHECK;
/*
 * Rewrites the wrong headers of long values, and returns their number. Call it first in the
 * writer's transaction, and only if pages_check has found nothing lost or misfiled.
 */
uint64_t pages_mend_headers(struct db_txn *txn);
/* Deletes the pieces that belong to no value, and returns their number. */
uint64_t pages_mend_pieces(struct db_txn *txn);

/* The place of a walk through all pages, which outlasts commits: all zeros at the beginning. */
struct pages_place {
	size_t tree, key_len;
	uint8_t key[DB_KEY_MAX];
};
/* Checks about n pages in a read transaction, and notes the faults. Returns false at the end. */
bool pages_patrol(struct db_txn *txn, struct pages_place *place, size_t n);

/* Counts the damaged pages that this process has met in a store, 64 at most. Any thread. */
uint64_t pages_damaged(struct db *db);
/*
 * Counts the pages that a store or snapshot has failed to read from the disk, and reports a line
 * for each. report may be NULL. If there are any, pages_advise has advice afterwards.
 */
uint64_t pages_report_unreadable(struct db *db, void (*report)(void *ctx, const char *line),
				 void *ctx);
/*
 * Writes the table and the next step for the first damage that this process has met and that cannot
 * be mended. Returns false if there was none. Any thread.
 */
bool pages_advise(char out[PAGES_ADVICE_LEN]);
/*
 * From now on, an assertion of LMDB or a memory fault in a store's map ends the program with that
 * advice and this status. But up to 256 pages that the disk cannot read count as lost instead.
 */
void pages_exit_on_faults(int status);

/*
 * Opens a snapshot of a store that db_open_reader refuses as damaged. No daemon may serve it. If a
 * meta page is lost, the whole file is searched for its newest state.
 */
int pages_open_wreck(const char *dir, struct db **out, char message[256]) BM_MUST_CHECK;

struct pages_rescue {
	struct pages_check check;
	/* Returns a record's table, or DB_TABLES if that is unknown or not needed. */
	enum db_table (*recognise)(struct bytes key, struct bytes value);
	bool may_be_outdated; /* some records may be those of an earlier commit */
};
/*
 * Checks a snapshot's pages. From then on its reads skip lost records, and find the leaves below
 * lost branches. db_count still includes the lost records.
 */
int pages_rescue(struct db *snapshot, struct pages_rescue *rescue) BM_MUST_CHECK;
bool pages_are_rescued(const struct db *db);

#endif
