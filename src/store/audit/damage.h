/*
 * Damaged entries of the audit log. An entry is damaged if it is missing, cannot be read, fails its
 * checksum, or does not have the hash that the next entry names. Readers get a substitute in its
 * place: a signed entry that has the damaged bytes and joins its two neighbours.
 *
 * Thread: any; audit_mend needs the store for itself.
 * Errors: BM_EAUDIT if over a million entries are missing, BM_EKEY without a signing key,
 * BM_ENOMEM, and those of db. Owns: an intact entry is borrowed from the transaction, and a
 * substitute is in the arena.
 */
#ifndef STORE_AUDIT_DAMAGE_H
#define STORE_AUDIT_DAMAGE_H

#include "audit.h"

/* The number must be within the log's range. */
int audit_is_damaged(struct db_txn *txn, uint64_t sequence, bool *out) BM_MUST_CHECK;
/* Returns an entry within the log's range, or its substitute. */
int audit_read_entry(struct db_txn *txn, const struct keys *keys, uint64_t sequence,
		     struct arena *arena, struct bytes *out) BM_MUST_CHECK;
/*
 * Stores the substitute of each damaged entry, and counts them in *mended. Deletes the index, which
 * the daemon builds again.
 */
int audit_mend(struct db *db, const struct keys *keys, uint64_t *mended) BM_MUST_CHECK;

#endif
