/*
 * Templates of a second model, which some encounters have beside those of the first.
 */
#ifndef STORE_GALLERY_STAGED_H
#define STORE_GALLERY_STAGED_H

#include "store/gallery/records/subjects.h"

/*
 * A gallery's record as it is about the staged templates: whatever reads or changes rows by a
 * record does so with these. Its set is 0 where there are none.
 */
struct gallery_record staged_view(const struct gallery_record *gallery);
/* Reads a gallery's record as it is about one of its two sets. Returns false if that is gone. */
bool staged_find_set(struct db_txn *txn, const char *name, uint32_t set,
		     struct gallery_record *out);
/* Takes over what was changed by it. */
void staged_save(struct gallery_record *gallery, const struct gallery_record *view);
/*
 * After the end of a first model, encounters still name their rows as staged ones. Before an
 * encounter is changed, its row in use gets the first place again.
 */
void staged_settle(const struct gallery_record *gallery, struct subject *subject);
/* The model of all templates in use, and of new galleries. */
int staged_model_in_use(const struct gallery_store *store, struct db_txn *txn,
			struct stored_model *out) BM_MUST_CHECK;
/* The model of a gallery that is created. BM_EMODEL where the change names another one. */
int staged_model_for(const struct gallery_store *store, struct db_txn *txn,
		     const struct gallery_change *change, struct stored_model *out) BM_MUST_CHECK;
/* Gives the gallery a set of its own for a model that is staged. */
int staged_begin(struct db_txn *txn, struct gallery_record *gallery) BM_MUST_CHECK;

/* GALLERY_STAGE: gives an encounter a template of the second model. */
int staged_put(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
	       struct subject *subject, const struct gallery_change *change) BM_MUST_CHECK;
/* Removes the staged template of an encounter, if it has one. */
int staged_remove(struct db_txn *txn, struct gallery_record *gallery,
		  struct stored_encounter *encounter) BM_MUST_CHECK;
/*
 * Makes a change that gives an encounter the staged template that another one has, of the same
 * gallery or not. BM_ENOREFERENCE where it has none. embedding has room for PACK_MAX_DIM.
 */
int staged_take(struct gallery_store *store, struct db_txn *txn,
		const struct gallery_record *gallery, const struct stored_encounter *encounter,
		float *embedding, struct gallery_change *change) BM_MUST_CHECK;

/* GALLERY_STAGE_MODEL, GALLERY_DROP_MODEL, GALLERY_CUT_OVER and GALLERY_ROLL_BACK. */
int staged_apply(struct gallery_store *store, struct db_txn *txn,
		 const struct gallery_change *change) BM_MUST_CHECK;

#endif
