/*
 * A tour visits the pages of all trees of a committed state, and continues behind damaged ones.
 *
 * It can pause, and continue by key in a later state. It then still meets every page that has been
 * in use all the time.
 *
 * Thread: that of the state.  Errors: those of the visitor.
 */
#ifndef STORE_DB_TOUR_H
#define STORE_DB_TOUR_H

#include "pages.h"
#include "tree.h"

#define TOUR_PAUSED   MDB_TXN_FULL
#define TOUR_NAME_LEN 32

struct tour_stop {
	enum {
		TOUR_PAGE, /* a branch or a leaf */
		TOUR_RUN,  /* as long as its leaf says; its header has not been read */
		TOUR_LOST, /* a page that is missing or damaged */
		TOUR_END,  /* no page: the tree is done */
	} kind;
	size_t first, n;
	struct bytes key;        /* of TOUR_RUN */
	const struct page *page; /* of TOUR_PAGE, unless it was skipped */
	bool is_astray;          /* a leaf has keys to which its branches do not lead */
};

struct tour {
	struct forest forest;
	int (*visit)(struct tour *tour, const struct tour_stop *stop);
	void *ctx;
	bool skips_plain_leaves; /* the leaves of tables without runs are visited, but not read */
	size_t budget;           /* it pauses once it has read about this many pages */
	struct pages_place place;

	struct tree tree; /* the current one */
	char name[TOUR_NAME_LEN];
};

/* Continues from tour->place. Returns TOUR_PAUSED if pages are left. */
int tour_forest(struct tour *tour) BM_MUST_CHECK;
/* The same for tour->tree alone. */
int tour_tree(struct tour *tour) BM_MUST_CHECK;

#endif
