/*
 * The writer and its groups, as the files of this module see them.
 */
#ifndef STORE_WRITER_GROUP_H
#define STORE_WRITER_GROUP_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/pulse.h"
#include "budget.h"
#include "contact.h"
#include "job_slot.h"
#include "pace.h"
#include "writer.h"

/* A job of the group being written. */
struct member {
	struct writer_job *job;
	int error;
	void *recalled; /* the reply of a repeated request, ours to free */
	/* What the shared log remembers of its request; NULL where it has no such request. */
	const struct requests_record *known;
	/* It was applied before, and whether that was committed is not known: never again. */
	bool in_doubt;
	bool was_made; /* then: it was, and its error is what came of it */
};

/* Jobs that wait, the oldest first, under their owner's lock. Empty when all zeros. */
struct job_queue {
	struct writer_job *head, *last;
	unsigned n, bulk; /* all jobs, and the WRITER_BULK jobs among them */
};

/* Returns BM_EBUSY if the queue is full. Bulk jobs leave a quarter of the capacity to others. */
int job_queue_add(struct job_queue *queue, struct writer_job *job, unsigned capacity) BM_MUST_CHECK;
/* Moves up to max jobs into a group, max_bulk of them bulk jobs; returns how many. */
unsigned job_queue_take(struct job_queue *queue, struct member *group, unsigned max,
			unsigned max_bulk);

/* Work between two groups that has the write transaction for itself. */
struct writer_task {
	void (*run)(struct writer_task *task);
	bool is_done;
};

/* The writer's thread, which waits for the next task instead of writing groups. */
struct hold {
	struct writer_task task;
	struct writer *writer;
	int64_t ns; /* at most */
	bool is_here, is_over;
};

struct writer {
	struct db *db;
	struct gallery_store *store;
	const struct keys *keys;
	struct writer_options options;
	pthread_t thread;
	/* The thread's own. */
	struct pace pace;
	int64_t upkeep_due_ns;
	unsigned unforgotten; /* jobs since old changes and replies were last removed */

	pthread_mutex_t lock; /* all below but the thread's own */
	pthread_cond_t work, task_done;
	struct job_queue queue;
	struct writer_task *task;
	struct writer_wait *waits;
	int64_t overdue_ns; /* when the time of an optional job may be over */
	bool closing;
	struct writer_stat stat;

	pthread_mutex_t listener_lock;
	void (*committed)(void *ctx, uint64_t position);
	void *listener;
	writer_counted *counted;
	void *counter;

	_Atomic uint64_t position; /* of the last commit */
	_Atomic uint64_t visible;  /* the same, or that of the commit under way */
	_Atomic uint64_t audited;  /* the last entry of the audit log */
	atomic_int role;
	struct contact contact;
	struct pulse pulse;
	struct jobs jobs;
	_Atomic uint64_t budget, largest_commit; /* in pages */
	struct log_thread *sharing;              /* NULL where the store is this daemon's alone */

	/* The thread's own. */
	struct member *group;
	int64_t index_report_ns; /* the next report of the index's progress; 0 if it is not behind
				  */
};

/* Has a task run on the writer's thread, and waits for its end. Any other thread. */
void writer_send(struct writer *writer, struct writer_task *task);
/* The same in two steps. */
void writer_begin_task(struct writer *writer, struct writer_task *task);
void writer_end_task(struct writer *writer, struct writer_task *task);
/* Waits for the writer's thread, and keeps it for a task that comes within this time. */
void writer_begin_hold(struct writer *writer, struct hold *hold, int64_t ns);
void writer_end_hold(struct hold *hold);

/* The rest is for the writer's thread. */
void writer_beat(struct writer *writer);
bool writer_has_jobs(struct writer *writer);
/* Returns whether a job that may run now, a task or the end waits for the thread. */
bool writer_is_called(struct writer *writer);
/* The same, for a caller that holds the lock. */
bool writer_is_wanted(const struct writer *writer);
/* Returns how many bulk jobs the next group may have. The caller holds the lock. */
unsigned writer_bulk_allowed(const struct writer *writer);
bool writer_rests(const struct writer *writer);
int writer_begin(struct writer *writer, struct db_txn *txn) BM_MUST_CHECK;
/* Runs a job inside a group's transaction; its error is the member's. */
void writer_run_member(struct writer *writer, struct member *member, struct db_txn *group);
/* Removes what is too old to be remembered. */
int writer_forget(struct writer *writer, struct db_txn *txn, unsigned jobs) BM_MUST_CHECK;
/* Commits, with the last change that the store has then. */
int writer_commit(struct writer *writer, struct db_txn *txn, uint64_t position) BM_MUST_CHECK;
void writer_note_group(struct writer *writer, const struct member *group, unsigned n, int error);
void writer_tell_group(struct member *group, unsigned n, int error);

/* Returns whether the transaction should take no further write. */
bool budget_is_spent(const struct writer *writer, struct db_txn *txn);
/* Commits, and notes the size of the transaction. */
int budget_commit(struct writer *writer, struct db_txn *txn) BM_MUST_CHECK;

/* Adds the store's own jobs, before the thread starts. */
void upkeep_add_jobs(struct writer *writer);
/* Gives each of them a turn, unless the daemon starts and the endpoints return. */
void upkeep_run(struct writer *writer);
/* Finishes the erasures before the store is closed. */
void upkeep_end(struct writer *writer);

/* When the first wait ends at the latest, or a second from now; under the lock. */
int64_t writer_next_wait_ns(const struct writer *writer);
/* Tells those whose wait is over. */
void writer_end_waits(struct writer *writer);
/* Ends the optional jobs whose time is over. */
void overdue_end(struct writer *writer);

/* As writer_may_read, as far as the role goes. */
int role_may_read(const struct writer *writer) BM_MUST_CHECK;
/* The role with which a daemon starts; errors stick to the transaction. */
enum writer_role role_at_start(const struct writer *writer, struct db_txn *txn);

/* Whether a job has to go through the shared log; BM_ELOG where it cannot be made at all for now.
 */
int log_thread_wants(const struct log_thread *sharing, const struct writer_job *job,
		     bool *wants) BM_MUST_CHECK;
/* Jobs for the shared log. */
int log_thread_submit(struct log_thread *sharing, struct writer_job *job) BM_MUST_CHECK;
/* Finishes the jobs already submitted, or gives them up where the log cannot be reached. */
void log_thread_stop(struct log_thread *sharing);
/* Call it once the writer's thread has ended, too. */
void log_thread_free(struct log_thread *sharing);
unsigned log_thread_waiting(struct log_thread *sharing);

#endif
