/*
 * The checked reader of LMDB's trees. Every read of the store goes through it, so a damaged page
 * fails only the reads that need it.
 *
 * A search checks the headers and nodes that it uses. Before it concludes anything from a key's
 * absence, it checks the whole leaf, and that each page has the keys that its parent expects.
 *
 * Thread: any. It allocates nothing, takes no lock and logs nothing, so the keeper can use it.
 * Errors: MDB_NOTFOUND, and MDB_CORRUPTED with the page's number in the cursor.
 */
#ifndef STORE_DB_TREE_H
#define STORE_DB_TREE_H

#include <lmdb.h>

#include "page.h"

/* LMDB's own two tables. The free list maps a transaction to the pages that it has freed. */
#define FREE_TABLE 0
#define MAIN_TABLE 1
#define TREE_FREE  "free"
#define TREE_MAIN  "main"

/* One state of the file. */
struct forest {
	const uint8_t *map;
	size_t page_size;
	size_t end;     /* the state has the pages below this one */
	size_t in_file; /* the file is known to have the pages below this one */
	int fd;
	MDB_txn *writer; /* has changed pages in memory; NULL for a committed state */
	bool is_lax;     /* reads skip damage, instead of failing */
	struct page_table free, main;
};

struct tree {
	const char *name;
	struct page_table table;
	bool is_free_list; /* its keys are numbers */
	bool is_lost;      /* the main table has no readable record of it */
	/* If this is set, these table.leaves pages, in order, replace the branches (rescue.c). */
	size_t *leaves;
};

/* The keys of a page are at least `low` and below `high`. An empty key sets no limit. */
struct tree_bounds {
	struct bytes low, high;
};

struct tree_level {
	struct page page;
	size_t at;
	bool is_own; /* the writer has made this page in its transaction */
};

/* Set forest and tree, and then seek. */
struct tree_cursor {
	struct forest forest;
	struct tree tree;
	struct page_node node; /* the current entry, with its value */
	size_t fault;
	uint64_t edits; /* of a writer's store, when env_open_tree has prepared the cursor */
	bool is_verified;
	unsigned depth;
	struct tree_level path[MAX_DEPTH];
};

struct tree tree_free_list(const struct forest *forest);
struct tree tree_main(const struct forest *forest);
/* Returns n pages of the map, or NULL if the state or the file does not have them all. */
const uint8_t *tree_pages(const struct forest *forest, size_t first, size_t n);

/* Most keys differ in their first 16 bytes, and then need no call of memcmp. */
static inline int tree_compare(const struct tree *tree, struct bytes a, struct bytes b)
{
	const size_t len = a.len < b.len ? a.len : b.len, word = sizeof(uint64_t);
	size_t at = 0;
	int order;

	for (; at < 2 * word && at + word <= len; at += word) {
		const uint64_t left = page_get(a.data + at, word),
			       right = page_get(b.data + at, word);

		if (left == right)
			continue;
		if (tree->is_free_list)
			return left < right ? -1 : 1;
		return __builtin_bswap64(left) < __builtin_bswap64(right) ? -1 : 1;
	}
	order = at < len ? memcmp(a.data + at, b.data + at, len - at) : 0;
	return order ? order : (a.len > b.len) - (a.len < b.len);
}

/* Loads a page, and checks its header. The root is at level 0. */
bool tree_load(const struct forest *forest, const struct tree *tree, size_t number, unsigned level,
	       struct tree_level *out);
bool tree_key_fits(const struct tree *tree, const struct page *page, size_t i,
		   struct tree_bounds bounds);
/*
 * Returns whether a page belongs between the bounds. Either its first or its last key must fit, so
 * one damaged key does not cost the page.
 */
bool tree_fits(const struct tree *tree, const struct page *page, struct tree_bounds bounds);
/* Returns the bounds of child i of a branch with the given bounds. */
struct tree_bounds tree_narrow(const struct page *branch, size_t i, struct tree_bounds bounds);

/* Finds exactly this key. After MDB_NOTFOUND, the path leads to the place for it. */
int tree_find(struct tree_cursor *cursor, struct bytes key) BM_MUST_CHECK;
/* Finds the first entry at or after a key. An empty key finds the first entry. */
int tree_seek(struct tree_cursor *cursor, struct bytes key) BM_MUST_CHECK;
int tree_last(struct tree_cursor *cursor) BM_MUST_CHECK;
/* These two follow a move that has succeeded, with no write in between. */
int tree_next(struct tree_cursor *cursor) BM_MUST_CHECK;
int tree_previous(struct tree_cursor *cursor) BM_MUST_CHECK;
/* Sets the cursor's fault, and returns MDB_CORRUPTED. */
int tree_fail(struct tree_cursor *cursor, size_t page) BM_MUST_CHECK;

/* Finds a table's record in the main table. The name is borrowed. */
int tree_of_table(const struct forest *forest, const char *name, struct tree *out) BM_MUST_CHECK;

#endif
