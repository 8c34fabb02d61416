/*
 * Which models made what a gallery holds. Their digest decides, for reads as for writes; a
 * pack may be renamed, and one name may hide other files.
 *
 * Thread: any.
 * Errors: those of gallery.h.
 */
#ifndef STORE_GALLERY_MODELS_H
#define STORE_GALLERY_MODELS_H

#include <stdbool.h>

#include "face/pack/pack.h"
#include "gallery.h"

/* Whether the pack can read the gallery's templates, and add to them. */
bool models_fit(const struct pack *pack, const struct gallery_info *gallery);
/* The first gallery that neither of the store's packs can read; BM_ENOGALLERY for none. */
int models_find_unfit(struct gallery_store *store, struct gallery_info *out) BM_MUST_CHECK;
/*
 * Reads the first gallery, whose model is that of the store, without keys and packs. Returns
 * BM_ENOGALLERY for a store without galleries.
 */
int models_read_first(struct db *db, struct gallery_info *out) BM_MUST_CHECK;

#endif
