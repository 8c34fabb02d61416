/*
 * Damaged records: the list of those that this process has met, and the correction of one wrong
 * bit. A checksum has 64 bits, so the one flip that makes it right restores the record.
 *
 * Thread: any.
 * Errors: those of db; they stick to the transaction.
 * Owns: the list, which is only in memory. A store that is only read has none.
 */
#ifndef STORE_DB_DAMAGE_H
#define STORE_DB_DAMAGE_H

#include "db.h"

#define DAMAGE_NAME_LEN 80

struct damage {
	const char *kind;    /* such as "subject" */
	const char *gallery; /* NULL for none */
	enum db_table table;
	struct bytes key;
	/* NULL if the damage lasts as long as the key has its present value. */
	bool (*lasts)(struct db_txn *txn, struct bytes key);
};

/* Adds a record to the list, and logs it if it is new there. */
void damage_note(struct db_txn *txn, const struct damage *damage);
/* Returns whether the list has a key from first to last, which have the same length. */
bool damage_is_noted(const struct db *db, enum db_table table, struct bytes first,
		     struct bytes last);
/* Counts the listed records that are still damaged, 1,024 at most. Call it outside a transaction.
 */
int damage_count(struct db *db, uint64_t *out) BM_MUST_CHECK;
/* Empties the list, before the store is closed. */
void damage_forget(const struct db *db);
/* Writes a key as logs and checks show it, without an id of a subject or encounter. Returns out. */
const char *damage_name(enum db_table table, struct bytes key, char out[DAMAGE_NAME_LEN]);

/*
 * Returns whether a record with a checksum is intact, if need be after the correction of a bit in
 * its first `span` bytes. The time grows with len times span.
 */
bool damage_correct(void *record, size_t len, size_t span);
/*
 * Copies a small record that many people depend on. If it is damaged, it is noted, and the copy is
 * corrected. Returns whether the copy is intact.
 */
bool damage_read(struct db_txn *txn, const char *kind, enum db_table table, struct bytes key,
		 struct bytes value, void *out);
/* Corrects a stored record of up to 64 KiB. Returns whether it was damaged, and is intact now. */
bool damage_mend(struct db_txn *txn, enum db_table table, struct bytes key);
void damage_log_mended(enum db_table table, struct bytes key);

/* Deletes the entries of an index that lead nowhere, and returns their number. */
uint64_t damage_sweep(struct db_txn *txn, enum db_table table,
		      bool (*is_stray)(struct db_txn *txn, struct bytes key));

#endif
