/*
 * The latest findings: an index, in memory, of the cases that were decided or reviewed last. The
 * store has cases in the order of their erasure, which says nothing about that.
 *
 * The queue notes each new finding. Those from before the daemon's start are read only when
 * somebody asks for them. A case may be erased or reviewed since, so the caller reads each case
 * that it gets. Any thread may call.
 */
#ifndef SERVICE_CASES_LATEST_H
#define SERVICE_CASES_LATEST_H

#include <pthread.h>

#include "case_line.h"

struct latest {
	pthread_mutex_t lock;
	struct case_line line;         /* by latest_ms_of */
	char read_to[CASE_ID_LEN + 1]; /* the last stored case that latest_fill has read */
	bool is_filled;
	unsigned refills;
};
#define LATEST_INIT                                                                                \
	{                                                                                          \
		.lock = PTHREAD_MUTEX_INITIALIZER                                                  \
	}

void latest_deinit(struct latest *latest);

/* Returns when a case was decided or last reviewed; 0 if it is not decided. */
int64_t latest_ms_of(const Biomatch__V1__Case *message);
/* Adds a case, if it is decided. */
int latest_note(struct latest *latest, const Biomatch__V1__Case *message) BM_MUST_CHECK;
/* Says that findings may not have been noted, so that latest_fill begins again. */
void latest_refill(struct latest *latest);
/* Reads up to `max` further decided cases. *is_filled says whether the index is complete. */
int latest_fill(struct latest *latest, const struct service *service, struct db_txn *txn,
		unsigned max, bool *is_filled) BM_MUST_CHECK;
/* Moves a place to the finding before it. Returns false if there is none. */
bool latest_before(struct latest *latest, struct case_place *place);

#endif
