/*
 * Linked ids: officers have found that one person has a document for each. What refers one of them
 * at the gates refers all, and no search takes one for another's rival
 * (store/gallery/lookalikes.h).
 *
 * A link is an item of two ids in one gallery. It holds in all galleries of that standing, and
 * through further links.
 */
#ifndef SERVICE_STANDING_LINKS_H
#define SERVICE_STANDING_LINKS_H

#include "biomatch/v1/case_service.pb-c.h"
#include "service/core/call.h"

/* A list in the call's memory. */
struct linked_id {
	struct linked_id *next;
	struct gallery_target id;
};

/* Reads the person's other ids. Nothing is decrypted if there are none. */
int links_read(struct service_call *call, struct db_txn *txn, const char *gallery,
	       const char *subject, struct linked_id **out) BM_MUST_CHECK;
/* The same for an answer. It leaves out the links in galleries that the purpose may not use. */
int links_list(struct service_call *call, struct db_txn *txn, const char *gallery,
	       const char *subject, char ***out, size_t *n) BM_MUST_CHECK;
bool links_have(const struct linked_id *list, const char *subject);
/* As ids_next_sharing, but continues with the linked ids. *linked begins as NULL. */
bool links_next_sharing(struct service_call *call, struct db_txn *txn, struct gallery_target own,
			struct linked_id **linked, size_t *at, struct gallery_target *out,
			int *error);

/* The writer's thread: links a case's subject to each candidate with the finding NEW_DOCUMENT. */
int links_begin(struct service_call *call, struct db_txn *txn,
		const Biomatch__V1__Case *decided) BM_MUST_CHECK;
/* The writer's thread: ends the id's links from one case, or with NULL all of them. */
int links_end(struct service_call *call, struct db_txn *txn, const char *gallery,
	      const char *subject, const char *case_id) BM_MUST_CHECK;

#endif
