/*
 * Heads of a gallery's templates (match/score/code.h): short PCA codes with which a search misses
 * no match. They are scanned in memory, a plane for each segment. A search loads those that the
 * store has (heads_store.h). Bulk searches compute the rest. Other searches run without heads until
 * gallery_keep_heads has computed them.
 *
 * Thread: any.
 */
#ifndef STORE_GALLERY_HEADS_H
#define STORE_GALLERY_HEADS_H

#include "store/gallery/segments/heads_store.h"

/*
 * The heads of a gallery, until heads_close. NULL where it has none: without segments, while it
 * moves to another generation of the key, where they would save nothing, or without memory.
 */
struct heads *heads_open(struct gallery_store *store, struct db_txn *txn,
			 const struct gallery_record *gallery, bool make);
void heads_close(struct heads *heads);
/* The plane with all live rows of a segment, until heads_release; NULL for none. */
struct heads_plane *heads_find(struct heads *heads, const struct segment *segment);
/*
 * Like heads_find, but loads a missing plane from the store or, with `compute`, computes it. Also
 * returns NULL if memory runs out or the transaction has an error.
 */
struct heads_plane *heads_provide(struct gallery_store *store, struct heads *heads,
				  struct db_txn *txn, const struct gallery_record *gallery,
				  const struct segment *segment, bool compute);
/* Finds the gallery of the next set after *set that may have planes to store. *set begins at 0. */
bool heads_next_unsaved(struct gallery_store *store, uint32_t *set,
			char gallery[GALLERY_NAME_MAX + 1]);
/* A step of the writer's upkeep: stores some planes of a set that were computed. */
int heads_save(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
	       bool *did) BM_MUST_CHECK;
void heads_release(struct heads_plane *plane);
void heads_forget_all(struct gallery_store *store);

#endif
