/*
 * Finds entries of the audit log through its index, a bounded amount of work at a time.
 *
 * Thread: any.
 * Errors: BM_ENOMEM, those of take, of damage.h and those of db.
 * Owns: take borrows the entry from the transaction.
 */
#ifndef STORE_AUDIT_SEARCH_H
#define STORE_AUDIT_SEARCH_H

#include "audit.h"

#define AUDIT_MAX_PSEUDONYMS 32

/* An entry matches if it meets every condition. An empty list, or NULL, is no condition. */
struct audit_filter {
	int64_t from_ms, before_ms; /* INT64_MIN and INT64_MAX for all times */
	uint8_t pseudonyms[AUDIT_MAX_PSEUDONYMS][KEYS_PSEUDONYM_LEN];
	/* If not 0, the pseudonym at this index counts only in entries up to this time. */
	int64_t named_until_ms[AUDIT_MAX_PSEUDONYMS];
	char *const *operations; /* with or without their service */
	char *const *outcomes;
	size_t n_pseudonyms, n_operations, n_outcomes;
	const char *endpoint; /* compared without regard to case */
	/* A further list of pseudonyms, of any length, sorted by memcmp. */
	const uint8_t (*sorted)[KEYS_PSEUDONYM_LEN];
	size_t n_sorted;
};

/* take returns this if it has no room for the entry. The search ends before that entry. */
#define AUDIT_PAGE_FULL 1
/* A take that ends the search at the first match, and sets the struct bytes `found` to it. */
int audit_take_first(void *found, struct bytes entry);

struct audit_search {
	const struct audit_filter *filter;
	int (*take)(void *ctx, struct bytes entry);
	void *ctx;
	/* With these, take gets the substitute of a damaged entry. Without, that is only logged. */
	const struct keys *keys;
	struct arena *arena;
	/* The first entry to look at, 0 to read all. Afterwards: where to continue, 0 at the end.
	 */
	uint64_t next;
	/*
	 * The search pauses after this many reads of entries or the index, or at this monotonic
	 * time.
	 */
	uint64_t max_looks;
	int64_t until_ns;
	bool newest_first;
	/* Results. */
	uint64_t looks;
	bool has_paused;
	bool has_met_damage; /* without keys: take did not get a damaged entry */
};
/* Calls take for the entries that match, in order. Every search moves `next` on. */
int audit_search(struct db_txn *txn, struct audit_search *search) BM_MUST_CHECK;

#endif
