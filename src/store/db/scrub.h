/*
 * Clears what LMDB leaves behind: it frees pages without clearing them, and the unused
 * part of a page may hold bytes of other entries, since LMDB uses its buffers again as
 * they are. This module reads and writes the data file itself, so it depends on LMDB's
 * page format (page.h).
 *
 * The work follows the changes, not the size of the file or of its free space. The unused part
 * of every page in use is zero: scrub_commit clears it in the pages that a transaction has
 * written. Hence only free pages can hold deleted data. scrub_commit also records the pages that
 * the transaction has freed, and scrub_step clears some of them at a time. A note beside the
 * store passes that record on to the next start. Without a valid note, every free page is read
 * once. Before such pages are cleared, a tour of the trees proves that none of them is in use.
 *
 * Thread: the one that writes.
 * Errors: all functions return an errno or an MDB code.
 */
#ifndef STORE_DB_SCRUB_H
#define STORE_DB_SCRUB_H

#include <lmdb.h>
#include <stdbool.h>

struct db;
struct scrub;

/* Pages that never hold erasable data. Once freed, they are cleared only after scrub_want_all. */
struct scrub_spared {
	const char *table;
	enum {
		SPARED_BRANCHES, /* which have nothing but keys */
		SPARED_TREE,     /* the leaves, too, but no page with a value of 2 KiB or more */
		SPARED_ALL,
	} pages;
};

struct scrub_options {
	bool all;       /* the file was written without this module, so every page is read */
	bool is_proven; /* a census has just found no page both used and free */
	int note_fd;    /* the file of the note; -1 for none */
	const struct scrub_spared *spared; /* ends with a table of NULL; or is NULL */
};
/*
 * Call this before anything is written to the environment. A daemon that ended at any moment has
 * left at most the pages of its last commit unclean: they are cleared here, and no others are read.
 */
int scrub_open(struct db *db, const struct scrub_options *options, struct scrub **out);
void scrub_close(struct scrub *scrub);

/* Call this before each commit, because a commit may write to free pages and then fail. */
void scrub_expect_commit(struct scrub *scrub);
/*
 * After the commit of transaction txn. The next transaction must not begin before this
 * has succeeded; after a failure it can be called again.
 */
int scrub_commit(struct scrub *scrub, size_t txn);

/*
 * Schedules the spared pages for clearing, too, including those of the current transaction. They
 * have the lowest priority.
 */
void scrub_want_all(struct scrub *scrub);
/*
 * Limits further steps for the pages of lowest priority. Returns whether the remaining work is
 * small enough to finish during shutdown.
 */
bool scrub_end(struct scrub *scrub);
/*
 * While the caller holds a write transaction without changes: clears some free pages, and syncs.
 * *more is true while there are others. Pages that a reader which began at oldest may still see
 * are left. A gentle step does not grow with the pages of lowest priority.
 */
int scrub_step(struct scrub *scrub, size_t oldest, bool gently, bool *more);

#endif
