/*
 * Encounters that are put, and changed in their place.
 */
#ifndef STORE_GALLERY_ENCOUNTER_H
#define STORE_GALLERY_ENCOUNTER_H

#include "store/gallery/records/subjects.h"

/*
 * The changes of these names; each logs itself, and leaves the gallery's record to be written.
 * Errors: those of gallery_apply.
 */
int encounter_put(struct gallery_store *store, struct db_txn *txn, struct gallery_record *record,
		  struct subject *subject, const struct gallery_change *change,
		  struct gallery_outcome *outcome) BM_MUST_CHECK;
int encounter_revise(struct gallery_store *store, struct db_txn *txn, struct gallery_record *record,
		     struct subject *subject, const struct gallery_change *change) BM_MUST_CHECK;
int encounter_replace(struct gallery_store *store, struct db_txn *txn,
		      struct gallery_record *record, struct subject *subject,
		      const struct gallery_change *change,
		      struct gallery_outcome *outcome) BM_MUST_CHECK;

/* Erases what logs and answers tell of a subject, or of one encounter. */
int encounter_erase_told(const struct gallery_store *store, struct db_txn *txn,
			 const struct record_key *key, struct bytes encounter) BM_MUST_CHECK;
/*
 * Removes what there is of an encounter beside its place in the subject's record: its rows, its
 * picture, its place in the order of expiry, and what logs and answers hold.
 */
int encounter_clear(struct gallery_store *store, struct db_txn *txn, struct gallery_record *record,
		    const struct subject *subject, struct stored_encounter *encounter,
		    const char *id) BM_MUST_CHECK;
/* The template of a row as the gallery stores new ones, under its newest key. */
int encounter_template(struct gallery_store *store, struct db_txn *txn,
		       const struct gallery_record *record, uint64_t row, float *out) BM_MUST_CHECK;

#endif
