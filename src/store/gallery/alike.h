/*
 * For many references at once: the later rows whose cosine with each reaches a threshold. A search
 * among these rows (named.h) returns the same as one among all later rows, at a fraction of the
 * cost.
 *
 * Thread: that of the snapshot.  Errors: BM_ENOMEM, BM_ECANCELLED, BM_ECORRUPT, and those of db.
 * Owns: nothing; the rows are in the arena, and are valid in this snapshot alone.
 */
#ifndef STORE_GALLERY_ALIKE_H
#define STORE_GALLERY_ALIKE_H

#include "named.h"

/* At most this many rows are listed for one reference. */
#define GALLERY_MAX_ALIKE 128

struct gallery_alike {
	const struct gallery_reference *references; /* from gallery_references_from */
	size_t n;
	float threshold;
	const struct gallery_crew *crew; /* NULL for this thread alone */
	bool (*stop)(void *ctx);         /* as in struct gallery_search; may be NULL */
	void *stop_ctx;

	/* For each reference. With n above GALLERY_MAX_ALIKE, the list is not complete. */
	struct gallery_named *found;
	uint64_t later; /* rows after the first reference */
};

/*
 * Returns false for long templates, whose heads are faster, and while a gallery moves to another
 * key.
 */
bool gallery_alike_suits(struct gallery_snapshot *snapshot, const struct gallery_info *gallery);
int gallery_alike_find(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		       struct gallery_alike *alike, struct arena *arena) BM_MUST_CHECK;

#endif
