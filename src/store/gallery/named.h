/*
 * The references of some subjects of a gallery, for a search among them alone. It reads their rows
 * and no others, so its time does not depend on the size of the gallery.
 *
 * Thread: that of the snapshot.  Errors: BM_ENOMEM, BM_ECORRUPT, and those of db.
 * Owns: nothing; the rows are in the arena, and are valid in this snapshot alone.
 */
#ifndef STORE_GALLERY_NAMED_H
#define STORE_GALLERY_NAMED_H

#include "gallery.h"

/* Subjects that one search may name. */
#define GALLERY_MAX_NAMED 5000

struct gallery_named {
	uint64_t *rows;
	size_t n;
	size_t subjects; /* who have a row */
};

/*
 * The references in use of these subjects, each a gallery_owner: of each the newest by capture, up
 * to `most`. Subjects may be repeated or not enrolled. Sorts them.
 */
int gallery_named_rows(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		       uint8_t (*subjects)[REQUESTS_OWNER_LEN], size_t n, unsigned most,
		       int64_t now_ms, struct arena *arena,
		       struct gallery_named *out) BM_MUST_CHECK;

#endif
