/*
 * Finds a gallery's name by its number. The catalog is ordered by name, so each name that was found
 * is remembered, and checked at its next use.
 *
 * Thread: any.
 */
#ifndef STORE_GALLERY_NAMES_H
#define STORE_GALLERY_NAMES_H

#include "handle.h"

/* Returns NULL if memory is out. */
struct gallery_names *gallery_names_new(void);
void gallery_names_free(struct gallery_names *names);
/* Works like catalog_name, for the number of a gallery. */
int gallery_names_find(const struct gallery_store *store, struct db_txn *txn, uint32_t id,
		       char out[GALLERY_NAME_MAX + 1]) BM_MUST_CHECK;

#endif
