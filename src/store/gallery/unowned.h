/*
 * Versions before 1.5.0 logged the items of OWNERS_UNNAMED without an owner, so nothing erased
 * those changes. After an upgrade, the upkeep reads the store's change log once, and gives each of
 * them its owner. sharedlog/sweep.h cleans a shared log.
 *
 *   meta  "unowned" -> the changes that are still to be read
 *
 * Thread: any for unowned_find_item and the backlog; otherwise the writer.
 * Errors: those of changes.h.  Owns: nothing.
 */
#ifndef STORE_GALLERY_UNOWNED_H
#define STORE_GALLERY_UNOWNED_H

#include "gallery.h"
#include "store/db/job.h"

/* A sealed change with a template has at least this length. The removal of an item is shorter. */
#define UNOWNED_LEAST_LEN 537

/*
 * Finds the name of the item that a change stores, if it is of OWNERS_UNNAMED. Otherwise, and for a
 * damaged change, the name becomes "". If the entry has no body, the name is judged as it is.
 */
int unowned_find_item(const struct keys *keys, const struct changes_entry *entry,
		      char name[GALLERY_ITEM_MAX + 1]) BM_MUST_CHECK;

/* Notes that all present changes have to be read. */
int unowned_begin(struct db_txn *txn) BM_MUST_CHECK;
/* The job's context is the store. */
uint64_t unowned_backlog(void *ctx, struct db_txn *txn);
int unowned_step(struct job_step *step) BM_MUST_CHECK;

#endif
