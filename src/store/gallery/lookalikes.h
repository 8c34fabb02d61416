/*
 * Look-alikes: two subjects of a gallery whom an officer has found to be different people. The
 * finding is an item that both own, so it is sealed, logged, and erased with either. Linked ids are
 * stored in the same way. They are two subjects whom officers have found to be one person.
 *
 * Thread: that of the transaction.  Errors: BM_ECORRUPT, and those of db.  Owns: nothing.
 */
#ifndef STORE_GALLERY_LOOKALIKES_H
#define STORE_GALLERY_LOOKALIKES_H

#include "gallery.h"

#define LOOKALIKES_PREFIX "look-alikes/"
#define LINKED_IDS_PREFIX "linked-ids/"
/* Two subjects whom only the rule for small galleries has kept from being found as duplicates. */
#define NEAR_MISS_PREFIX "near-miss/"
/* Of one subject. */
#define LOOKALIKES_MAX 64

struct lookalikes {
	size_t n;
	uint8_t subjects[2 * LOOKALIKES_MAX][KEYS_PSEUDONYM_LEN];
};

/* The name of the item about two subjects, each a gallery_owner, in whichever order. */
void lookalikes_name(const uint8_t one[REQUESTS_OWNER_LEN], const uint8_t other[REQUESTS_OWNER_LEN],
		     char out[GALLERY_ITEM_MAX + 1]);
size_t lookalikes_count(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN]);
/* Reads the ids that are linked to the subject with this pseudonym, also through other ids. */
int lookalikes_read_linked(struct db_txn *txn, uint32_t gallery, const uint8_t *subject,
			   struct lookalikes *out) BM_MUST_CHECK;
/* Reads those ids, and the subject's look-alikes. None of them is an unknown stranger. */
int lookalikes_read(struct db_txn *txn, uint32_t gallery, const uint8_t *subject,
		    struct lookalikes *out) BM_MUST_CHECK;
bool lookalikes_have(const struct lookalikes *lookalikes, const uint8_t *subject);
/* Calls visit with each enrolled look-alike of a subject or of its linked ids, until it fails. */
int lookalikes_visit(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		     const char *subject, int (*visit)(void *ctx, const char *other),
		     void *ctx) BM_MUST_CHECK;

#endif
