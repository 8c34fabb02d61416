/*
 * Items as a dump carries them: with ids in place of pseudonyms, so that a store under another key
 * can take them. The table of kinds says which are carried, and which the digest covers.
 *
 * Thread: that of the transaction.  Errors: BM_ECORRUPT, BM_ENOMEM, and those of db.
 * Owns: results are in the caller's arena, which carry_next resets first.
 */
#ifndef STORE_GALLERY_CARRY_H
#define STORE_GALLERY_CARRY_H

#include "gallery.h"

struct carried {
	char *name;      /* with the letters of its kind's pattern for what depends on the store */
	char *list;      /* the name of the list that it belongs to; "" for none */
	char **subjects; /* its owners; none if that is the gallery */
	size_t n_subjects;
	struct bytes content;
};

/* Where a walk through a gallery's items stands; zeroed at its beginning. */
struct carry_place {
	uint8_t key[REQUESTS_OWNER_LEN + GALLERY_ITEM_MAX + 1];
	size_t len;
};
/* The next item of the walk. BM_ENOREFERENCE at its end. */
int carry_next(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
	       struct carry_place *place, struct arena *arena, struct carried *out) BM_MUST_CHECK;
/* The same for the items that belong to no gallery. */
int carry_next_unowned(struct gallery_snapshot *snapshot, struct carry_place *place,
		       struct arena *arena, struct carried *out) BM_MUST_CHECK;
/*
 * The writer's thread: stores one. The gallery is NULL for an unowned item. BM_EINVAL for what
 * these walks cannot have returned.
 */
int carry_put(struct gallery_store *store, struct db_txn *txn, const char *gallery,
	      const struct carried *from, int64_t now_ms) BM_MUST_CHECK;

/* Shows name, owners and content of every item that the digest covers, until visit fails. */
int carry_digest(struct gallery_snapshot *snapshot, int (*visit)(void *ctx, struct bytes part),
		 void *ctx) BM_MUST_CHECK;

/*
 * Rotates n templates as a gallery stores its new ones, for gallery_change.stored. Returns
 * BM_EINVAL if one is not of unit length.
 */
int gallery_rotate_templates(struct gallery_store *store, struct db_txn *txn, const char *gallery,
			     const float *in, size_t n, float *out) BM_MUST_CHECK;

/*
 * Between these two calls, new encounters are not added to the expiry index, since each would cost
 * a page write. The second call sorts and writes the entries of all encounters, in transactions of
 * its own. Use them only on an offline store that is discarded after an error.
 */
void gallery_defer_expiry(struct gallery_store *store);
int gallery_make_up_expiry(struct gallery_store *store) BM_MUST_CHECK;

#endif
