/*
 * Mends the change log and the remembered requests, after single wrong bits were corrected.
 *
 * Thread: the store's only writer.  Errors: BM_ECORRUPT, BM_ENOMEM, and those of db.  Owns:
 * nothing.
 */
#ifndef STORE_CHANGES_MEND_H
#define STORE_CHANGES_MEND_H

#include "changes.h"

/* Prunes the log up to its last faulty change. *last is that change's number, or 0. */
int changes_mend(struct db_txn *txn, const struct keys *keys, uint64_t *last) BM_MUST_CHECK;
/* Erases damaged answers, and counts them. Their request ids stay remembered for another day. */
int requests_mend(struct db_txn *txn, int64_t now_ms, uint64_t *n) BM_MUST_CHECK;

#endif
