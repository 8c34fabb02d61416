/*
 * Lets the owner of a snapshot act during a long read by other code, and end that read.
 *
 * Thread: the snapshot's.  Errors: none.  Owns: nothing.
 */
#ifndef STORE_DB_WATCH_H
#define STORE_DB_WATCH_H

struct db;

/*
 * The function is called many times a second while the snapshot is read. Its error becomes that of
 * the reading transaction. NULL ends the calls.
 */
void db_watch(struct db *snapshot, int (*watch)(void *ctx), void *ctx);

#endif
