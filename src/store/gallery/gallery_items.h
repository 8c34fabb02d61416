/*
 * Notes and items, which the service keeps beside the galleries, and their tally.
 * Threads, errors and ownership are as gallery.h states them.
 */
#ifndef STORE_GALLERY_GALLERY_ITEMS_H
#define STORE_GALLERY_GALLERY_ITEMS_H

#include "gallery_store.h"

/* A note about a subject: who has approved an export. */
#define GALLERY_NOTE_MAX 256
struct gallery_note {
	uint64_t sum;
	int64_t at_ms;
	char text[GALLERY_NOTE_MAX];
};
/* The last one under a name; BM_EAPPROVAL for none. */
int gallery_note(struct db_txn *txn, const uint8_t name[KEYS_PSEUDONYM_LEN],
		 struct gallery_note *out) BM_MUST_CHECK;

/* What the service keeps beside the galleries, under a name. */
#define GALLERY_ITEM_MAX 64
/* Subjects that one may be about. kinds.c says what becomes of it with them. */
#define GALLERY_ITEM_OWNERS 32
/* The content of an item, in the arena; of no length where there is none. */
int gallery_item(const struct gallery_store *store, struct db_txn *txn, const char *name,
		 struct arena *arena, struct bytes *out) BM_MUST_CHECK;
/*
 * Replaces a name by that of the next item, if that begins with the prefix; else false. *is_held
 * tells whether a legal hold keeps it.
 */
bool gallery_next_item(struct db_txn *txn, const char *prefix, char name[GALLERY_ITEM_MAX + 1],
		       bool *is_held);
/* The number of items whose names begin with the prefix. */
size_t gallery_count_items(struct db_txn *txn, const char *prefix);
/* Their first owners, up to max. */
int gallery_item_owners(struct db_txn *txn, const char *prefix, uint8_t (*out)[REQUESTS_OWNER_LEN],
			size_t max, size_t *n) BM_MUST_CHECK;
/* As gallery_next_item, among the items that one owner has. */
bool gallery_next_item_of(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN],
			  const char *prefix, char name[GALLERY_ITEM_MAX + 1]);

/* A sum over all items; 0 after an error. Stores at the same place in the change log have the same
 * one. */
uint64_t gallery_tally(struct db_txn *txn);
/*
 * Whether this store had the tally of the store that made the last followed change of an item. That
 * says something only at the end of the log: before it, items that are erased later are missing.
 */
enum gallery_agreement { GALLERY_UNCOMPARED, GALLERY_AGREES, GALLERY_DIFFERS };
enum gallery_agreement gallery_agreement(struct db_txn *txn);
/* The writer's thread: logs the tally, by a change that changes nothing. */
int gallery_state_tally(struct gallery_store *store, struct db_txn *txn,
			int64_t now_ms) BM_MUST_CHECK;

#endif
