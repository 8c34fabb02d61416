/* Leaves scattered free pages in a store, as an archived audit log does between pictures. */
#ifndef TESTS_SCATTER_H
#define TESTS_SCATTER_H

#include "store/db/db.h"

/* So many values are added in one commit. Two thirds of them fit into one page of the free list. */
#define SCATTER_STEP 720

/* Each value has a page of its own. Of three neighbours, two are deleted. */
static inline int scatter_step(struct db *db, uint32_t first, bool adds)
{
	static const uint8_t value[3000];
	struct db_txn txn;
	uint8_t key[4];
	const int error = db_begin_write(db, &txn);

	for (uint32_t i = first; !error && i < first + SCATTER_STEP; i++) {
		bytes_put_be32(key, i);
		if (adds)
			db_put_ascending(&txn, DB_RATES, (struct bytes){key, sizeof(key)},
					 (struct bytes){value, sizeof(value)});
		else if (i % 3)
			db_delete(&txn, DB_RATES, (struct bytes){key, sizeof(key)});
	}
	return error ? error : db_commit(&txn);
}

static inline int scatter_free_pages(struct db *db, uint32_t pages)
{
	int error = 0;

	for (int adds = 1; adds >= 0; adds--) {
		for (uint32_t at = 0; !error && at < pages / 2 * 3; at += SCATTER_STEP)
			error = scatter_step(db, at, adds);
	}
	return error;
}

#endif
