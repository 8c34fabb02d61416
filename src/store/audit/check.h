/*
 * The check of a store's audit log: its chain of entries, and its index.
 *
 * Thread: any.
 * Errors: BM_ENOMEM, and those of db. A fault of the log is reported, and is no error.
 */
#ifndef STORE_AUDIT_CHECK_H
#define STORE_AUDIT_CHECK_H

#include "audit.h"

struct audit_check {
	const struct audit_trust *trust; /* NULL if signatures are not checked */
	void (*report)(void *ctx, const char *fault);
	void *ctx;
	uint64_t faults, entries; /* the check adds to both */
};

int audit_check_log(struct db_txn *txn, struct audit_check *check) BM_MUST_CHECK;

#endif
