/*
 * The check of one segment or tail, for the check of the store, the patrol and the mending.
 * Errors stick to the transaction.
 */
#ifndef STORE_GALLERY_INSPECT_H
#define STORE_GALLERY_INSPECT_H

#include "segment.h"

struct inspection {
	/* Gets each live row. The facts are NULL if the row is damaged. May be NULL itself. */
	void (*visit)(void *ctx, uint64_t number, const struct row_facts *facts, bool is_in_place);
	void *ctx;
	/* The results for a segment. Codes are compared only if all its rows are intact. */
	bool has_damaged_head, has_damaged_rows, has_remains, has_wrong_codes;
};

/* Both note each damaged row. The first returns the number of rows. */
uint64_t inspect_tail(struct db_txn *txn, const struct gallery_record *gallery,
		      struct inspection *inspection);
void inspect_segment(struct db_txn *txn, const struct gallery_record *gallery,
		     const struct segment *segment, struct inspection *inspection);
/* Returns whether a segment has damage that is not noted as that of a row or a head. */
bool inspect_distrusts(struct db_txn *txn, const struct gallery_record *gallery,
		       const struct segment *segment);
/* Notes such damage. As long as it lasts, searches compare all rows of the segment. */
void inspect_note_codes(struct db_txn *txn, const struct gallery_record *gallery,
			const struct segment *segment);

#endif
