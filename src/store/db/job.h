/*
 * A background job is work that no call waits for, done in small steps. The module that has the
 * work describes it in a struct job. One runner paces and retries all of them (writer/jobs.h).
 *
 * Thread: step and done run where the job's place says, never twice at a time. is_due and backlog
 * run on any thread, and get a transaction for reading.
 * Errors: a step that fails is undone, and tried again later.  Owns: nothing.
 */
#ifndef STORE_DB_JOB_H
#define STORE_DB_JOB_H

#include <stdatomic.h>

#include "db.h"

enum job_place {
	/* The writer runs these two between its groups. */
	JOB_UPKEEP, /* in a transaction of its own, which is committed if the step sets `more` */
	JOB_FILE,   /* without a transaction */
	/* A tick starts the others. */
	JOB_WRITE,  /* in a group of the writer, like a call */
	JOB_SHARED, /* the same for changes that followers get, so only a leader runs it */
	JOB_THREAD, /* on a thread of its own at low priority, without a transaction */
};

/* What one step gets and returns. */
struct job_step {
	void *ctx; /* as given to jobs_add */
	struct db_txn *txn;
	const atomic_bool *stop; /* a long step ends early once this is set */
	bool is_retry;           /* the job has failed, and its rest is over */
	bool (*enter)(struct job_step *step, const char *gallery); /* NULL without a runner */

	bool more;       /* another step should follow at once */
	int64_t rest_ms; /* otherwise the job rests this long; it is preset to the job's interval */
};

struct job {
	const char *name; /* in metrics and in the log; of a JOB_THREAD, 12 bytes at most */
	enum job_place place;
	int64_t interval_ms;
	bool yields; /* upkeep that waits while a job before it has work */
	/* If only one of these two is set, it answers for both. With neither, a job is always due.
	 */
	bool (*is_due)(void *ctx, struct db_txn *txn);
	uint64_t (*backlog)(void *ctx, struct db_txn *txn);
	int (*step)(struct job_step *step);
	/* May be NULL. It follows the commit, or a failure, even one before the step has run. */
	void (*done)(void *ctx, int error);
};

/*
 * A step calls this before it works in a gallery. A failure then concerns only that gallery.
 * Returns false if the job has failed there lately; the step continues with the next gallery.
 */
static inline bool job_enter(struct job_step *step, const char *gallery)
{
	return !step->enter || step->enter(step, gallery);
}

#endif
