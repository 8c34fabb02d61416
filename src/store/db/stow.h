/*
 * Writes a long value before its key. A bulk load can then sort short tickets in place of values.
 *
 * Thread: that of the transaction.  Errors: they stick to the transaction.
 * Owns: the ticket is in the caller's storage, or is the value itself if that is short.
 */
#ifndef STORE_DB_STOW_H
#define STORE_DB_STOW_H

#include "db.h"

#define DB_TICKET_LEN 32

/*
 * Returns a ticket. Store it with db_put, exactly once, in this transaction or a later one; the key
 * then has the whole value. Until then the value belongs to no key, so nothing would erase it. Use
 * this only in a store that is thrown away after a failure.
 */
struct bytes db_stow(struct db_txn *txn, enum db_table table, struct bytes value,
		     uint8_t room[DB_TICKET_LEN]);

#endif
