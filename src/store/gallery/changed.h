/*
 * Periodic work visits the galleries that have changed, and not all that exist. Each kind of work
 * has a struct changed_walk, which is its place in the store's journal (db/journal.h).
 *
 * No gallery is forgotten:
 * - The first walk visits all galleries. So does a walk that has fallen behind the journal.
 * - A change is visited until a walk has seen it committed, since its transaction may be undone.
 * - A walk that ends early begins there again.
 * - Each walk also visits a few unchanged galleries in turn, for work that time or damage brings.
 *
 * Thread: one at a time for each walk.  Errors: those of db, and of the visitor.  Owns: nothing.
 */
#ifndef STORE_GALLERY_CHANGED_H
#define STORE_GALLERY_CHANGED_H

#include "gallery_store.h"

/* Work that runs every second visits this many galleries in turn. */
#define CHANGED_IN_TURN 16
/* Tables in memory have this many lists, so that a gallery's entries are found at once. */
#define CHANGED_BUCKETS 1024

/* It begins as all zeros. */
struct changed_walk {
	/* Any gallery may have changed, or been deleted, unnoticed. Only the owner clears this. */
	bool has_gap;

	bool has_begun, has_seen_all;
	uint64_t entry;                   /* the next one in the journal */
	char after[GALLERY_NAME_MAX + 1]; /* the last gallery of an unfinished walk through all */
	char turn[GALLERY_NAME_MAX + 1];  /* the last gallery that had its turn */
};

/*
 * A gallery that has changed may no longer exist. The visitor returns 0 if the gallery needs no
 * more work. Any other value ends the walk, which returns that value.
 */
typedef int changed_visitor(void *ctx, const char *gallery, bool has_changed);

int changed_visit(struct changed_walk *walk, struct db_txn *txn, unsigned in_turn,
		  changed_visitor *visit, void *ctx) BM_MUST_CHECK;
/* Makes the next walk visit all galleries. */
void changed_revisit(struct changed_walk *walk);

size_t changed_bucket(const char *gallery);

#endif
