/*
 * Damaged rows. A write corrects one wrong bit, and restores lost facts from the subject's record.
 * A row beyond that keeps its number and a failing checksum, wherever upkeep moves it.
 */
#ifndef STORE_GALLERY_SALVAGE_H
#define STORE_GALLERY_SALVAGE_H

#include "row.h"
#include "store/gallery/records/subjects.h"

/* Zeroes the values that no rotated template is likely to have. Returns the squared length. */
float salvage_estimate(struct row *row, size_t dim);
/* Corrects a row in memory, or else leaves its estimate. Returns whether the row is intact. */
bool salvage_row(struct db_txn *txn, const struct gallery_record *gallery, uint64_t number,
		 struct row *row);
/*
 * Like row_find, but it also looks under later generations: a rotation cannot tell a subject that
 * its row has moved, if the row has lost its facts.
 */
int salvage_find(struct db_txn *txn, const struct gallery_record *gallery, uint64_t *number,
		 struct row *out) BM_MUST_CHECK;
/* Like row_add, for a row that stays damaged. */
void salvage_add(struct db_txn *txn, struct gallery_record *gallery, uint64_t number,
		 struct row_facts *facts, const float *floats);
/* Like row_remove, for a row that was read and may be damaged. */
int salvage_remove(struct db_txn *txn, struct gallery_record *gallery, uint64_t number,
		   struct row *row) BM_MUST_CHECK;
/* Returns the facts of an encounter's row, without its number and checksums. */
struct row_facts salvage_facts(const struct gallery_record *gallery, const struct subject *subject,
			       const struct stored_encounter *encounter);
/*
 * Corrects the stored rows of an encounter, or of all if `only` is NULL, as far as possible. They
 * can be removed afterwards. Returns BM_ECORRUPT if a row is missing.
 */
int salvage_subject(const struct gallery_store *store, struct db_txn *txn,
		    const struct gallery_record *gallery, struct subject *subject,
		    const struct stored_encounter *only) BM_MUST_CHECK;

/* A search through all rows of a set. The caller may write between its steps. */
struct salvage_walk {
	bool (*wants)(void *ctx, uint64_t number, const struct row *row);
	void *ctx;
	uint64_t number; /* of the row that was found */
	struct row row;
	uint64_t tail_from, segment_from;
	uint32_t at;
};
bool salvage_next(struct db_txn *txn, const struct gallery_record *gallery,
		  struct salvage_walk *walk);

#endif
