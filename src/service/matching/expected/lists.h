/*
 * Lists of expected travellers as the store has them.
 *
 *   expected/GALLERY/LIST             an ExpectedList; the gallery owns it
 *   expected-on/LIST/SUBJECT          one for each subject, who owns it
 *   expected-end/TIME/GALLERY/LIST    the order in which lists are erased
 *
 * LIST and SUBJECT are pseudonyms. A search reads the owners of the second kind, so it unseals and
 * hashes nothing for each subject, and who is erased is gone from every list.
 */
#ifndef SERVICE_EXPECTED_LISTS_H
#define SERVICE_EXPECTED_LISTS_H

#include "biomatch/v1/lane_service.pb-c.h"
#include "service/core/call.h"
#include "service/core/items.h"
#include "store/gallery/named.h"

/* Of one gallery. */
#define LISTS_MAX 2000

/* Where a list is, whether it exists or not. */
struct list_place {
	uint8_t gallery[REQUESTS_OWNER_LEN];
	char key[8 + 1 + 2 * ITEM_KEY_BYTES + 1]; /* GALLERY/LIST */
};

/* Owners of subjects. */
struct list_subjects {
	uint8_t (*owners)[REQUESTS_OWNER_LEN];
	size_t n;
};

int list_find(const struct service *service, struct db_txn *txn, const char *gallery,
	      const char *name, struct list_place *out) BM_MUST_CHECK;
/* *out is NULL where there is none, or its time is over. It may count subjects who were erased. */
int list_read(struct service_call *call, struct db_txn *txn, const struct list_place *place,
	      Biomatch__V1__ExpectedList **out) BM_MUST_CHECK;
/* The revision of a list as the store has it now, plus 1; 0 if there is no such list. */
int list_read_revision(struct service_call *call, const char *gallery, const char *name,
		       uint64_t *out) BM_MUST_CHECK;
/* All its subjects, in the order of their owners, in the call's memory. */
int list_read_subjects(struct service_call *call, struct db_txn *txn,
		       const struct list_place *place, struct list_subjects *out) BM_MUST_CHECK;
/* The same for the call's expected_list in a gallery, which counts as a search. BM_ENOLIST. */
int list_read_for_search(struct service_call *call, struct db_txn *txn, const char *gallery,
			 uint8_t (**owners)[REQUESTS_OWNER_LEN], size_t *n) BM_MUST_CHECK;
/* The lists of a gallery, or those of them that a subject is on; subject may be NULL. */
int lists_of(struct service_call *call, struct db_txn *txn, const char *gallery,
	     const char *subject, Biomatch__V1__ExpectedList ***out, size_t *n) BM_MUST_CHECK;

/* The writer's thread: stores a list, or with NULL removes it; its subjects stay. BM_ELIMIT. */
int list_write(const struct service *service, struct db_txn *txn, const struct list_place *place,
	       const Biomatch__V1__ExpectedList *list) BM_MUST_CHECK;
/* The same thread: puts a subject on it or takes them off. */
int list_set_subject(const struct service *service, struct db_txn *txn,
		     const struct list_place *place, const uint8_t owner[REQUESTS_OWNER_LEN],
		     bool is_on) BM_MUST_CHECK;

/* Erases the lists whose time is over, each with an entry in the audit log. */
extern const struct job old_lists_job;

#endif
