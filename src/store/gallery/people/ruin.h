/*
 * A ruined subject has a record beyond correction, so its encounters are unknown. It can be held,
 * released and erased. A follower logs its other changes without applying them.
 */
#ifndef STORE_GALLERY_RUIN_H
#define STORE_GALLERY_RUIN_H

#include "store/gallery/records/subjects.h"

/* Erases the subject, and counts its rows. It reads all rows of the gallery to find them. */
int ruin_erase(struct db_txn *txn, struct gallery_record *gallery, const struct subject *subject,
	       uint32_t *encounters) BM_MUST_CHECK;
/* Logs a followed change. If that erases an encounter, its picture and its changes are erased. */
int ruin_pass(const struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
	      const struct gallery_change *change) BM_MUST_CHECK;

#endif
