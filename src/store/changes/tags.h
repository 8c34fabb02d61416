/*
 * The log finds an owner's changes at once, but those of a tag only by reading them all. A write
 * that erases many tags of one owner, such as a person's entries on lists, would take quadratic
 * time. So its second erasure sorts the owner's changes by tag, for the rest of the transaction.
 *
 * Thread: the writer's.  Errors: those of changes_erase, and BM_ENOMEM.
 */
#ifndef STORE_CHANGES_TAGS_H
#define STORE_CHANGES_TAGS_H

#include "changes.h"

struct changes_tags;

/* Returns NULL if memory is out. */
struct changes_tags *changes_tags_new(void);
void changes_tags_free(struct changes_tags *tags);
/* Works like changes_erase. No older change may get an owner in the same transaction. */
int changes_tags_erase(struct changes_tags *tags, struct db_txn *txn, const struct keys *keys,
		       const uint8_t owner[CHANGES_OWNER_LEN], struct bytes tag) BM_MUST_CHECK;

#endif
