/*
 * Reads LMDB's free list with the checked reader. It has an entry for each transaction whose freed
 * pages are not used again yet.
 *
 * Thread: any, including the keeper's.  Errors: MDB_CORRUPTED, and those of a visitor.
 */
#ifndef STORE_DB_FREE_LIST_H
#define STORE_DB_FREE_LIST_H

#include "tree.h"

/* A visitor returns this to end the walk without an error. */
#define FREE_LIST_ENOUGH MDB_NOTFOUND

/*
 * An entry of the free list. Its page numbers were checked: they descend, and are inside the state.
 */
struct free_entry {
	size_t txn, n;
	const uint8_t *pages;
	struct tree_cursor *cursor;
};

static inline size_t free_entry_page(const struct free_entry *entry, size_t i)
{
	return page_get(entry->pages + i * sizeof(size_t), sizeof(size_t));
}

enum free_order {
	FREE_OLDEST_FIRST,
	FREE_NEWEST_FIRST,
	FREE_ONLY_COUNTS, /* oldest first; the pages are not checked, and must not be read */
};

/* Visits the entries of transaction `first` and later ones, in a committed state. */
int free_list_each(const struct forest *forest, size_t first, enum free_order order,
		   int (*visit)(void *ctx, const struct free_entry *entry),
		   void *ctx) BM_MUST_CHECK;

#endif
