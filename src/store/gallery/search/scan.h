/*
 * Searches that go through a gallery together: each thread that joins them scans segments of its
 * own, and one of them the tail.
 */
#ifndef STORE_GALLERY_SCAN_H
#define STORE_GALLERY_SCAN_H

#include <pthread.h>
#include <stdatomic.h>

#include "heads.h"
#include "hits.h"
#include "outline.h"
#include "store/gallery/lookalikes.h"
#include "store/gallery/records/record.h"
#include "store/gallery/templates/rotation.h"

/* One search of a pass: what it asks for, turned into what rows hold. */
struct seek {
	struct gallery_search *search;
	/* Rotated as the newest rows are, and as the oldest. */
	float *probes[2];
	struct turned turned[2];
	struct code_probe *coded[2];
	struct code_head *head; /* where the pass has heads */
	uint64_t *types, *sites;
	uint8_t (*subjects)[KEYS_PSEUDONYM_LEN];
	uint8_t other_than[KEYS_PSEUDONYM_LEN];
	struct lookalikes lookalikes; /* of that subject, which are left out, too */
	atomic_bool stopped;
	/* The highest cosines that a damaged row seems to have, and may have had. */
	float damaged_seems, damaged_may; /* under the pass's lock */
	struct hits best;                 /* under the pass's lock */
	uint64_t compared;                /* under the pass's lock */
};

/* Searches that go through a gallery together, on one or more threads. */
struct gallery_pass {
	struct gallery_store *store;
	const struct gallery_record *gallery;
	const struct pack *pack; /* of the gallery's model */
	struct db_txn *view;     /* the state of the store that all search */
	struct heads *heads;     /* NULL for none */
	struct outline *outline; /* the same */
	bool bulk;
	const struct gallery_crew *crew;
	struct seek *
		asked[GALLERY_MAX_SEARCHES]; /* by their places; NULL for one that cannot be made */
	struct seek *seeks[GALLERY_MAX_SEARCHES];
	size_t m;
	struct gallery_rows rows; /* that are searched now */
	/* Of the key under which rows are; two while the gallery is re-encoded. */
	unsigned generations[2];
	uint64_t first_row;   /* that any of them asks for */
	pthread_mutex_t lock; /* all below */
	struct db_txn *txn;   /* view, for the thread that comes first */
	bool tail_taken;
	uint64_t next_row; /* segments from here on are still to be searched */
	int error;
};

/* One thread's part of a pass, whichever thread it is; arg is the pass. Sets its error. */
void scan_take_part(void *arg);

#endif
