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
