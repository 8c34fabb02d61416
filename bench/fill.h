/*
 * A store with drawn templates. Any failure ends the process with its reason.
 */
#ifndef BENCH_FILL_H
#define BENCH_FILL_H

#include "set.h"
#include "store/gallery/gallery.h"

/* Makes one gallery, in which subject s0, s1, ... has template 0, 1, ... of the set. */
void fill_gallery(struct gallery_store *store, struct db *db, const struct pack *pack,
		  const struct set *set, const char *gallery, size_t n);
/* Makes galleries "name:n,name:n" of subjects s0, s1, ... and template 0, 1, ... of the set. */
void fill_store(const char *dir, const char *key, const char *pack_dir, char *galleries);

#endif
