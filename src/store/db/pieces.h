/*
 * LMDB stores a long value in a run of adjacent pages. Among many scattered free pages, its search
 * for such a run takes quadratic time. So a value that is longer than a page is cut into pieces of
 * nearly equal length, each with a page of its own. Its table holds a stub in its place.
 *
 *   pieces  running number, 8 bytes -> its last 6 bytes, a piece
 *
 * A piece repeats its key, so that guard.c can detect a leaf that points to another value's piece.
 *
 * Stores before version 14 have runs. They are read as they are, and cut when they are replaced.
 *
 * Thread: that of the transaction.  Errors: they stick to the transaction.
 * Owns: the outermost transaction owns the joined values.
 */
#ifndef STORE_DB_PIECES_H
#define STORE_DB_PIECES_H

#include "db.h"

#define PIECES_TABLE "pieces"
/*
 * A piece begins with the last bytes of its key. With more than 6, the largest portrait would need
 * a seventh page.
 */
#define PIECES_TAG_LEN 6
#define PIECES_TAG_AT  (sizeof(uint64_t) - PIECES_TAG_LEN)

struct pieces_stub {
	uint64_t sum;
	uint64_t mark;  /* bytes that no text has, so a user's text is never taken for a stub */
	uint64_t first; /* the number of the first piece */
	uint32_t n, len;
};

/* Returns whether a stored value is a stub. One wrong bit is corrected in *out. */
bool pieces_find_stub(struct bytes stored, struct pieces_stub *out);
/* Returns whether a value begins as the piece of this key does. */
bool pieces_has_tag(struct bytes key, struct bytes value);
/* Returns whether a new value of this length is to be cut. */
bool pieces_are_due(struct db_txn *txn, enum db_table table, size_t len);
/* Stores the pieces of a value. */
struct pieces_stub pieces_put(struct db_txn *txn, struct bytes value);
/* Returns room for a value, or NULL. pieces_flush stores it, and must precede the next write. */
void *pieces_reserve(struct db_txn *txn, size_t len, struct pieces_stub *out);
void pieces_flush(struct db_txn *txn);
void pieces_delete(struct db_txn *txn, const struct pieces_stub *stub);
/* Returns the whole value. A missing piece reads as zeros, so the record fails its checksum. */
struct bytes pieces_join(struct db_txn *txn, const struct pieces_stub *stub);
void pieces_fetch(struct db_txn *txn, const struct pieces_stub *stub, struct db_fetch *fetch);
/* Frees the memory of a transaction that ends. */
void pieces_end(struct db_txn *txn);

#endif
