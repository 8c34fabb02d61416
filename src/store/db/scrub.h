/*
 * Clears what LMDB leaves behind: it frees pages without clearing them, and the unused
 * part of a page may hold bytes of other entries, since LMDB uses its buffers again as
 * they are. This module reads and writes the data file itself, so it depends on LMDB's
 * page format, and refuses a file of another one.
 *
 * Two things are kept so that the work follows the changes and not the size of the file.
 * The unused part of every page in use is zero: scrub_commit clears it in the pages that
 * a transaction has written. Hence only free pages can hold deleted data; scrub_step
 * clears some of them at a time.
 *
 * Thread: the one that writes.
 * Errors: all functions return an errno or an MDB code.
 */
#ifndef STORE_DB_SCRUB_H
#define STORE_DB_SCRUB_H

#include <lmdb.h>
#include <stdbool.h>

struct scrub;

/*
 * Before anything is written to the environment. A daemon that ended at any moment has
 * left at most the pages of its last commit unclean: they are cleared here, and no others
 * are read. With all, every page is: for a file that was written without this module.
 * MDB_VERSION_MISMATCH where the page format is not known.
 */
int scrub_open(MDB_env *env, bool all, struct scrub **out);
void scrub_close(struct scrub *scrub);

/*
 * After the commit of transaction txn. The next transaction must not begin before this
 * has succeeded; after a failure it can be called again.
 */
int scrub_commit(struct scrub *scrub, size_t txn);

/*
 * While the caller holds a write transaction without changes: clears free pages
 * from where the last step ended, and syncs at the end of the file; *more is true
 * until then. Pages that a reader which began at oldest may still see are left.
 */
int scrub_step(struct scrub *scrub, size_t oldest, bool *more);

#endif
