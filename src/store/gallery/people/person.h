/*
 * A person is whom encounters and items belong to, and exists as long as either does. What becomes
 * of a person's items is decided where a change is made, by the table of kinds, and is logged item
 * by item. A follower only applies that.
 */
#ifndef STORE_GALLERY_PERSON_H
#define STORE_GALLERY_PERSON_H

#include "store/gallery/records/subjects.h"

bool person_has_items(struct db_txn *txn, const struct record_key *person);
/*
 * Before a change removes an encounter, or all that the person has: ends the items that end with
 * that. BM_EHELD if a legal hold keeps one of them, or would leave one behind.
 */
int person_lose(const struct gallery_store *store, struct db_txn *txn,
		const struct record_key *person, const struct gallery_change *change,
		bool is_last) BM_MUST_CHECK;
/* After the last encounter has taken all of the person's changes out of the log: logs the items. */
int person_restate(const struct gallery_store *store, struct db_txn *txn,
		   const struct record_key *person, int64_t now_ms) BM_MUST_CHECK;
/* The change's subject continues as its target, in one gallery. BM_ELIMIT for look-alikes. */
int person_merge(const struct gallery_store *store, struct db_txn *txn,
		 const struct gallery_change *change) BM_MUST_CHECK;

#endif
