/*
 * A backlog: notes of one size that a job writes to the store later, so that no decision waits for
 * a shared log on their account. A full backlog, or a crash, loses notes.
 */
#ifndef SERVICE_CORE_BACKLOG_H
#define SERVICE_CORE_BACKLOG_H

#include "state.h"

struct backlog;

/* NULL when memory is out. */
struct backlog *backlog_new(size_t note_size);
void backlog_free(struct backlog *backlog);
/* Any thread. False where it is full. */
bool backlog_add(struct backlog *backlog, const void *note);
size_t backlog_count(struct backlog *backlog);
/* Returns whether a note fits. The test runs under the backlog's lock. */
bool backlog_has(struct backlog *backlog, bool (*fits)(const void *ctx, const void *note),
		 const void *ctx);
/* The step of the job, and its end. A note that meets a damaged record is dropped. */
int backlog_write(struct backlog *backlog, struct job_step *step,
		  int (*write)(struct service *service, struct db_txn *txn,
			       const void *note)) BM_MUST_CHECK;
void backlog_written(struct backlog *backlog, int error);

#endif
