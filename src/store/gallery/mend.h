/*
 * What can be done with damaged galleries: dump their intact records, or mend them in place.
 *
 * Thread: the store's only user.
 * Errors: BM_ECORRUPT if a part of a segment is missing, and those of gallery_apply.
 * Owns: nothing.
 */
#ifndef STORE_GALLERY_MEND_H
#define STORE_GALLERY_MEND_H

#include "gallery.h"

/* Lets dumps leave out damaged records from now on. */
void gallery_salvage(struct gallery_store *store);
/* Returns the error, or 0 for damage that a dump leaves out. */
int gallery_pass_damage(struct gallery_snapshot *snapshot, int error) BM_MUST_CHECK;
/* Returns whether a dumped subject has holds, and not a substitute for lost ones. */
bool gallery_has_own_holds(const struct gallery_info *gallery,
			   const struct gallery_dumped *subject);
/*
 * Replaces *info by the next gallery, in the order of numbers, whose subjects have outlived its
 * record. It has no counts and no rule for ids. Returns BM_ENOGALLERY at the end.
 */
int gallery_derive(struct gallery_snapshot *snapshot, struct gallery_info *info) BM_MUST_CHECK;
/* Returns the table of a record that a dump needs, or DB_TABLES (db/pages.h). */
enum db_table gallery_recognise(struct bytes key, struct bytes value);
/*
 * Lets gallery_next_expired pass over the encounter that it has just returned, whose erasure has
 * met a damaged page. Returns BM_ECORRUPT if there are too many of those.
 */
int gallery_skip_expired(struct gallery_store *store, struct db_txn *txn,
			 int64_t now_ms) BM_MUST_CHECK;

struct mend {
	bool erases; /* records that are beyond correction */
	bool leads;  /* the store may log changes, as the erasure of a subject or an item does */
	int64_t now_ms;
	/* Gets a line for each record. It has the subject's id, if that can be read. */
	void (*report)(void *ctx, const char *line);
	void *ctx;
	uint64_t mended, erased, left;
};

/* Mends all galleries and items, after single wrong bits in whole records were corrected. */
int gallery_mend(struct gallery_store *store, struct db_txn *txn, struct mend *mend) BM_MUST_CHECK;

#endif
