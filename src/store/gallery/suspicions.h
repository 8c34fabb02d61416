/*
 * Suspicions that only this store has, because it could not log them. No change and no dump has
 * them. They hold no subject id. They end with their person's erasure, and follow a merge.
 *
 *   meta  "suspicion-", a gallery_owner -> struct suspicion
 *
 * Thread: that of the transaction.  Errors: they stick to the transaction.  Owns: nothing.
 */
#ifndef STORE_GALLERY_SUSPICIONS_H
#define STORE_GALLERY_SUSPICIONS_H

#include "gallery.h"

#define SUSPICION_SUM_LEN 7

struct suspicion {
	uint64_t sum;
	int64_t since_ms, until_ms; /* both are 0 if the record is damaged */
	uint32_t reason;
	uint8_t owner[REQUESTS_OWNER_LEN];
	char gallery[GALLERY_NAME_MAX + 1];
	uint8_t endpoint_sum[SUSPICION_SUM_LEN]; /* zeros for several endpoints, or an unknown one
						  */
};

/* Of two suspicions about one person, the store keeps the one that ends later. */
void suspicions_put(struct db_txn *txn, struct suspicion *suspicion);
bool suspicions_get(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN],
		    struct suspicion *out);
void suspicions_remove(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN]);
/* Reads the first ones, and returns their number. `out` may be NULL. */
size_t suspicions_list(struct db_txn *txn, struct suspicion *out, size_t max);

/* A person who is known by a gallery_owner; to be wiped. */
struct gallery_person {
	char id[GALLERY_SUBJECT_MAX + 1]; /* "" if the person is not enrolled */
	bool has_active, has_expired;     /* an encounter is active; all encounters have expired */
};
int gallery_find_person(const struct gallery_store *store, struct db_txn *txn, const char *gallery,
			const uint8_t owner[REQUESTS_OWNER_LEN],
			struct gallery_person *out) BM_MUST_CHECK;

/* The write path reports each new encounter, and the removal of a person's last one. */
void suspicions_see_put(struct gallery_store *store, const uint8_t owner[REQUESTS_OWNER_LEN],
			const struct gallery_change *change);
void suspicions_see_end(const struct gallery_store *store, struct db_txn *txn,
			const uint8_t owner[REQUESTS_OWNER_LEN],
			const struct gallery_change *change);

#endif
