/*
 * The audit log: one chain of entries in the store, each holding the SHA-256 of
 * the one before, and now and then one that is signed. What was replied can be
 * checked against an export of it by anybody who has the public key; the format
 * is in docs/formats.md.
 *
 * A new field of the entry is a field of AuditEntry in audit.proto, with the next free
 * number, that the service sets on the call's entry (src/service/core/audit_entry.h). Nothing else
 * changes: an entry is hashed as the bytes it was stored as, so logs and exports made
 * before the field existed stay valid, and older software checks newer ones.
 *
 * Thread: append, checkpoint and prune only from the writer, inside its transaction;
 * the rest from any, an object from one at a time.
 * Errors: BM_EAUDIT for a log that does not hold together, BM_EKEY without a
 * signing key, BM_EIO with errno for a file, and those of db.
 * Owns: entries read from the store are borrowed from the transaction; those of
 * an export live until the next one is read.
 */
#ifndef STORE_AUDIT_AUDIT_H
#define STORE_AUDIT_AUDIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/bytes.h"
#include "biomatch/arena.h"
#include "biomatch/error.h"
#include "biomatch/v1/audit.pb-c.h"
#include "store/db/db.h"
#include "store/keys/keys.h"

#define AUDIT_HASH_LEN 32
#define AUDIT_KEY_LEN  32
#define AUDIT_SALT_LEN 16
/* No entry is longer: one with 256 candidates takes some 30 KB. */
#define AUDIT_ENTRY_MAX ((size_t)256 << 10)
/* The operation of a signed entry. */
#define AUDIT_CHECKPOINT "checkpoint"
/* The operations of a substitute (damage.h), a restore (fork.h) and a repeated erasure. */
#define AUDIT_DAMAGED "damaged"
#define AUDIT_RESTORE "restore"
#define AUDIT_ERASURE "erasure"
/* The operations of a repeated deactivation, and of a change of a protecting record. */
#define AUDIT_DEACTIVATION "deactivation"
#define AUDIT_PROTECTION   "protection"
/* The operations of the end of a retired node's log, and of audit_withdraw. */
#define AUDIT_RETIREMENT "retirement"
#define AUDIT_WITHDRAWN  "withdrawn"

/* Returns an entry's operation without its service. */
static inline const char *audit_method(const char *operation)
{
	const char *slash = strrchr(operation, '/');

	return slash ? slash + 1 : operation;
}

/* SHA-256, as of entries and of what they name. BM_ENOMEM. */
int audit_hash(struct bytes data, uint8_t out[AUDIT_HASH_LEN]) BM_MUST_CHECK;

/* Returns whether a packed entry is the substitute of a damaged one. */
bool audit_is_substitute(struct bytes packed);
/* Computes the hash that the next entry names: a substitute states it, and others are hashed. */
int audit_link(struct bytes packed, uint8_t out[AUDIT_HASH_LEN]) BM_MUST_CHECK;

/* Computes the pseudonym of a subject, or of one of its encounters. encounter may be NULL. */
int audit_pseudonym(const struct keys *keys, const char *gallery, const char *subject,
		    const char *encounter, uint8_t out[KEYS_PSEUDONYM_LEN]) BM_MUST_CHECK;

/* Where an entry stands: what a reply carries. */
struct audit_receipt {
	uint64_t sequence; /* 0 for an empty log's head */
	uint8_t hash[AUDIT_HASH_LEN];
};

/* Adds an entry; the log fills in its number, the hash before it and its salt. */
int audit_append(struct db_txn *txn, const Biomatch__V1__AuditEntry *entry,
		 struct audit_receipt *out) BM_MUST_CHECK;
/*
 * Ends the log with a signed entry; one that ends so already is left as it is.
 * *out is its end.
 */
int audit_checkpoint(struct db_txn *txn, const struct keys *keys, int64_t now_ms,
		     struct audit_receipt *out) BM_MUST_CHECK;

/*
 * A token signs a checkpoint outside the writer. The signature covers the entry before it, so it is
 * void if the log grows meanwhile. The writer then signs again, but only if the token has just
 * answered within AUDIT_TOKEN_MS, and waits no longer than that. Otherwise it returns BM_ETOKEN.
 */
#define AUDIT_TOKEN_MS 250
struct audit_draft {
	struct audit_receipt after;
	uint8_t packed[512];
	size_t len; /* 0 if nothing is signed yet */
	bool was_slow;
};
int audit_draft_checkpoint(struct db *db, const struct keys *keys, int64_t now_ms,
			   struct audit_draft *out) BM_MUST_CHECK;
/* As audit_checkpoint. */
int audit_finish_checkpoint(struct db_txn *txn, const struct keys *keys, int64_t now_ms,
			    struct audit_draft *draft, struct audit_receipt *out) BM_MUST_CHECK;

/* Makes an entry and a checkpoint that end another node's log, in the arena. Moves *head on. */
int audit_make_ending(const struct keys *keys, Biomatch__V1__AuditEntry entry, int64_t now_ms,
		      struct audit_receipt *head, struct arena *arena,
		      struct bytes out[2]) BM_MUST_CHECK;

/* Puts back the next entry, packed, after the transaction that had made it was undone. */
int audit_restore(struct db_txn *txn, struct bytes packed) BM_MUST_CHECK;
/*
 * A row of a shared log is an entry, or a bundle of entries that replaces the rows before it. A
 * bundle has a zero byte, which begins no entry, its first number in 8 bytes, and each entry after
 * its length in 4 bytes.
 */
#define AUDIT_BUNDLE_HEAD (1 + sizeof(uint64_t))
bool audit_is_bundle(struct bytes row);
/* As audit_restore, for such a row. */
int audit_restore_row(struct db_txn *txn, struct bytes row) BM_MUST_CHECK;
/* The same in a copy of a log. It accepts a damaged entry, which readers then notice. */
int audit_copy_row(struct db_txn *txn, uint64_t sequence, struct bytes row) BM_MUST_CHECK;
/* Appends a packed entry under a new number, with the original in `remains`. None may be signed. */
int audit_append_again(struct db_txn *txn, struct bytes packed) BM_MUST_CHECK;
/* Returns whether an entry had this receipt before audit_append_again gave it a new number. */
bool audit_had_receipt(const Biomatch__V1__AuditEntry *entry, const struct audit_receipt *receipt,
		       struct arena *arena);
/* Adds that what the entries of these numbers say was not done, for this error. */
#define AUDIT_MAX_WITHDRAWN 256
int audit_withdraw(struct db_txn *txn, uint64_t first, uint64_t last, int64_t now_ms,
		   int reason) BM_MUST_CHECK;
/* The last entry. */
int audit_head(struct db_txn *txn, struct audit_receipt *out) BM_MUST_CHECK;
/* The oldest entry's number; 0 for an empty log. */
int audit_first(struct db_txn *txn, uint64_t *out) BM_MUST_CHECK;
/* Returns the numbers of the oldest and the newest entry; both are 0 for an empty log. */
int audit_range(struct db_txn *txn, uint64_t *first, uint64_t *last) BM_MUST_CHECK;
/*
 * Returns the last entry that was pruned, and the time of the entry after it; both are 0 for a
 * whole log.
 */
int audit_pruned(struct db_txn *txn, uint64_t *last, int64_t *before_ms) BM_MUST_CHECK;
/*
 * Returns 0 if the log continues after the given entry. Returns BM_EAUDITPRUNED if the next entry
 * was pruned, BM_EAUDITOTHER if the entry does not belong to this log.
 */
int audit_continues(struct db_txn *txn, const struct audit_receipt *after) BM_MUST_CHECK;
/*
 * Removes the oldest entries, at most max, up to a checkpoint, which stays. *left
 * are those that max has spared. BM_EINVAL where the log has no such checkpoint.
 */
int audit_prune(struct db_txn *txn, const struct audit_receipt *checkpoint, uint64_t max,
		uint64_t *pruned, uint64_t *left) BM_MUST_CHECK;
/* Its two halves. The first finds the checkpoint, and the second removes the entries before one. */
int audit_find_checkpoint(struct db_txn *txn, const struct audit_receipt *wanted) BM_MUST_CHECK;
int audit_drop_before(struct db_txn *txn, uint64_t sequence, uint64_t max, uint64_t *pruned,
		      uint64_t *left) BM_MUST_CHECK;
/*
 * Returns whether a pruning has paused at this entry, so that the log may begin with it and not a
 * checkpoint.
 */
bool audit_is_being_pruned(struct db_txn *txn, uint64_t first);
/* The packed entry of this number; false when there is none. */
bool audit_get(struct db_txn *txn, uint64_t sequence, struct bytes *entry);
/*
 * Prefetches the entries that probably follow this one in the file. A long scan calls it once every
 * AUDIT_READ_AHEAD entries.
 */
#define AUDIT_READ_AHEAD 256
void audit_read_ahead(struct bytes packed);

/* The fields of an entry that queries filter by. The texts point into the packed entry. */
struct audit_facts {
	int64_t time_ms; /* 0 if the entry has no time */
	struct bytes previous, endpoint, operation, outcome, stands_for, checksum;
};
/* Reads those fields without unpacking the entry. Returns BM_EAUDIT if the entry is malformed. */
int audit_read_facts(struct bytes packed, struct audit_facts *out) BM_MUST_CHECK;

/* Whose signatures count. */
struct audit_trust {
	const uint8_t (*keys)[AUDIT_KEY_LEN]; /* Ed25519 public keys */
	size_t n;
};
/* Reads a public key in PEM. BM_EINVAL for anything but an Ed25519 key. */
int audit_read_key(const char *path, uint8_t out[AUDIT_KEY_LEN]) BM_MUST_CHECK;
/* The same for the first max keys of a file, which must have at least one. */
int audit_read_keys(const char *path, uint8_t (*out)[AUDIT_KEY_LEN], size_t max,
		    size_t *n) BM_MUST_CHECK;

/* A walk along the chain, entry by entry. */
struct audit_chain {
	const struct audit_trust *trust; /* NULL where signatures are not judged */
	uint64_t next;                   /* the number that must come; set it before the first */
	uint8_t log[AUDIT_HASH_LEN];     /* what the first entry names as its previous */
	struct audit_receipt head;       /* the last entry taken */
	uint64_t checkpoints, substitutes, restores;
	const char *fault; /* what is wrong, after BM_EAUDIT */
};
/*
 * Checks that an entry follows: its number, the hash it names, and the signature
 * where it has one. The entry lives in the arena.
 */
int audit_chain_take(struct audit_chain *chain, struct bytes packed, struct arena *arena,
		     const Biomatch__V1__AuditEntry **out) BM_MUST_CHECK;

/* Writes an export: its head, then every entry up to it. BM_EIO. */
int audit_export_begin(FILE *file, struct bytes head) BM_MUST_CHECK;
int audit_export_add(FILE *file, struct bytes entry) BM_MUST_CHECK;

/* Reads an export, or the entries of an archive, without trusting a byte of it. */
struct audit_export;
int audit_export_open(const char *path, struct audit_export **out) BM_MUST_CHECK;
void audit_export_close(struct audit_export *file);
struct bytes audit_export_head(const struct audit_export *file);
/* The next entry; entry->data is NULL behind the last. */
int audit_export_next(struct audit_export *file, struct bytes *entry) BM_MUST_CHECK;

/* What checking a whole export found. */
struct audit_verdict {
	struct audit_chain chain; /* where it ended; its fault after BM_EAUDIT */
	bool receipt_found;
};
/*
 * Checks an export from its first byte to its last: that its entries begin with
 * first and form one chain up to the signed head, and nothing stands between or
 * behind them. receipt is looked for on the way; NULL for none.
 */
int audit_export_verify(const char *path, const struct audit_trust *trust, uint64_t first,
			const struct audit_receipt *receipt,
			struct audit_verdict *out) BM_MUST_CHECK;

#endif
