/*
 * A series is what one store counts until it is restored. A backup takes the monthly counts along,
 * so both daemons of a pair can have the same series, and a report must count it only once.
 *
 * Its number is random, and part of each record's key. The nodes of a cluster have names instead,
 * so their records have the number 0, like those from before 1.5.0.
 */
#ifndef SERVICE_RATES_SERIES_H
#define SERVICE_RATES_SERIES_H

#include "store/db/db.h"

struct ledger;

/* Returns 0 if the store has not begun one. */
uint64_t series_get(struct db_txn *txn);
/* Gives the number for new counts, and begins a series if need be. `ledger` may be NULL. */
int series_use(const struct ledger *ledger, struct db_txn *txn, uint64_t *out) BM_MUST_CHECK;
void series_end(struct db_txn *txn);

#endif
