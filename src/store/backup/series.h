/*
 * A series is what one store counts until it is restored. A backup takes the monthly counts along,
 * so both daemons of a pair can have the same series, and a report must count it only once.
 *
 * Its number is random, and part of each record's key. The nodes of a cluster have names instead,
 * so their records have the number 0, like those from before 1.5.0.
 */
#ifndef STORE_BACKUP_SERIES_H
#define STORE_BACKUP_SERIES_H

#include "store/db/db.h"

/* Returns 0 if the store has not begun one. */
uint64_t series_get(struct db_txn *txn);
/* Gives the number for new counts, and begins a series if need be. */
int series_use(struct db_txn *txn, uint64_t *out) BM_MUST_CHECK;
void series_end(struct db_txn *txn);

#endif
