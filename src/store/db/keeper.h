/*
 * Keeps one state of the store readable in a private map while the file changes.
 *
 * A read transaction does that, too, but LMDB reuses no page beside it, so the file grows with
 * every write. The keeper moves its read transaction to the newest commit every few milliseconds.
 * Before each move it copies the pages that were freed since the last one, which the free list
 * names. Each page is copied once, to the address that it had, so borrowed values stay valid.
 *
 * The copies use a 32nd of the store's size in memory at most. Beyond that, parts of the map move
 * to a file without a name. If a copy fails, the keeper stops moving: the map stays right, and the
 * store grows.
 *
 * Thread: it has its own.  Errors: an errno or an MDB code.
 */
#ifndef STORE_DB_KEEPER_H
#define STORE_DB_KEEPER_H

#include "env.h"

struct keeper;

/*
 * Maps the last commit of a snapshot's live store as its state, and keeps that until keeper_close.
 * The caller ends the map afterwards. Both are to be done after an error, too.
 */
int keeper_open(struct db *snapshot) BM_MUST_CHECK;
void keeper_close(struct keeper *keeper);

#endif
