/*
 * The census proves that each page of a committed state is used or free exactly once.
 *
 * Thread: that of the transaction.  Errors: an errno or an MDB code. Damage is no error.
 */
#ifndef STORE_DB_CENSUS_H
#define STORE_DB_CENSUS_H

#include "pages.h"
#include "tree.h"

struct census {
	struct db_txn *txn;
	struct pages_check *check;
	struct forest forest;
	struct page_set claimed;       /* used or free */
	struct page_set firsts, inner; /* the pages of runs */
	struct page_set suspect; /* claimed twice, or the first of a run with a wrong header */
	bool lacks_free_list, has_astray;
	struct census_tree {
		uint64_t entries, lost;
		size_t astray; /* a leaf, or 0 */
		struct bytes last_key;
		bool has_disorder;
	} tree; /* the current one */
	uint64_t pieces, owned_pieces;
	unsigned lines;
};

/* Set txn and check, and zero the rest. Call census_deinit after an error, too. */
int census_take(struct census *census) BM_MUST_CHECK;
void census_deinit(struct census *census);
/* Takes a quick census if the store is small enough for a start to wait for it. */
int census_take_if_small(struct db_txn *txn, bool *is_taken) BM_MUST_CHECK;

#endif
