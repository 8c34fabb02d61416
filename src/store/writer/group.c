/* What a group of jobs goes through, whether this store is one of several or not. */
#include "group.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "store/audit/audit.h"
#include "store/db/pages.h"

/* Changes removed from the log with one commit at most: more than it adds, and few, as each is a
 * page or two elsewhere. */
#define PRUNED_AT_ONCE   4
#define PRUNED_FOR_A_JOB 2
/*
 * A store with more changes than this removes old changes and replies once for this many jobs. They
 * then share the upper pages of five trees, a quarter of what a single commit would write.
 */
#define FORGET_LARGE 4096
#define FORGET_JOBS  16

/* What follows is short, however long it takes where the disk hangs. */
void writer_beat(struct writer *writer)
{
	pulse_expect(&writer->pulse, clock_monotonic_ns());
}

bool writer_has_jobs(struct writer *writer)
{
	bool has;

	pthread_mutex_lock(&writer->lock);
	has = writer->queue.n;
	pthread_mutex_unlock(&writer->lock);
	return has;
}

bool writer_is_gentle(const struct writer *writer)
{
	return pace_is_gentle(&writer->pace, clock_monotonic_ns());
}

bool writer_rests(const struct writer *writer)
{
	return pace_rests(&writer->pace, clock_monotonic_ns());
}

unsigned writer_bulk_allowed(const struct writer *writer)
{
	if (writer->closing || !writer_is_gentle(writer))
		return writer->options.max_group;
	return writer_rests(writer) ? 0 : PACE_BULK_JOBS;
}

bool writer_is_wanted(const struct writer *writer)
{
	return writer->queue.n > writer->queue.bulk || writer->task || writer->closing ||
	       (writer->queue.bulk && writer_bulk_allowed(writer));
}

bool writer_is_called(struct writer *writer)
{
	bool waiting;

	pthread_mutex_lock(&writer->lock);
	waiting = writer_is_wanted(writer);
	pthread_mutex_unlock(&writer->lock);
	return waiting;
}

void writer_begin_task(struct writer *writer, struct writer_task *task)
{
	pthread_mutex_lock(&writer->lock);
	assert(!writer->task);
	writer->task = task;
	pthread_cond_signal(&writer->work);
	pthread_mutex_unlock(&writer->lock);
}

void writer_end_task(struct writer *writer, struct writer_task *task)
{
	pthread_mutex_lock(&writer->lock);
	while (!task->is_done)
		pthread_cond_wait(&writer->task_done, &writer->lock);
	pthread_mutex_unlock(&writer->lock);
}

void writer_send(struct writer *writer, struct writer_task *task)
{
	writer_begin_task(writer, task);
	writer_end_task(writer, task);
}

static void hold_run(struct writer_task *task)
{
	struct hold *hold = (struct hold *)task;
	struct writer *writer = hold->writer;
	const int64_t end_ns = clock_monotonic_ns() + hold->ns;
	const struct timespec until = {end_ns / CLOCK_NS_PER_SEC, end_ns % CLOCK_NS_PER_SEC};

	pthread_mutex_lock(&writer->lock);
	hold->is_here = true;
	pthread_cond_signal(&writer->task_done);
	while (!writer->task && !hold->is_over &&
	       !pthread_cond_clockwait(&writer->work, &writer->lock, CLOCK_MONOTONIC, &until))
		;
	pthread_mutex_unlock(&writer->lock);
}

void writer_begin_hold(struct writer *writer, struct hold *hold, int64_t ns)
{
	*hold = (struct hold){.task.run = hold_run, .writer = writer, .ns = ns};
	writer_begin_task(writer, &hold->task);
	pthread_mutex_lock(&writer->lock);
	while (!hold->is_here)
		pthread_cond_wait(&writer->task_done, &writer->lock);
	pthread_mutex_unlock(&writer->lock);
}

void writer_end_hold(struct hold *hold)
{
	pthread_mutex_lock(&hold->writer->lock);
	hold->is_over = true;
	pthread_cond_signal(&hold->writer->work);
	pthread_mutex_unlock(&hold->writer->lock);
	writer_end_task(hold->writer, &hold->task);
}

static int writer_run_job(struct writer *writer, struct member *member, struct db_txn *txn)
{
	struct writer_job *job = member->job;
	bool found = false;
	int error = 0;

	if (clock_monotonic_ns() >= job->deadline_ns)
		return BM_EDEADLINE;
	/* The role may have changed since the job was submitted. */
	if (job->shared)
		error = writer_may_change(writer);
	if (error)
		return error;
	if (job->has_request)
		error = requests_recall(txn, writer->keys, &job->id, clock_earliest_ms(),
					&job->reply, &found);
	if (!error && !found && member->known)
		error = requests_answer(writer->keys, member->known, &job->id, clock_earliest_ms(),
					&job->reply, &found);
	if (!error && !found && member->in_doubt)
		error = BM_ELOG;
	if (error || found) {
		job->repeated = found && !error;
		member->recalled = job->repeated ? (void *)(uintptr_t)job->reply.data : NULL;
		return error;
	}
	error = job->apply(job, writer->store, txn);
	if (!error && job->has_request)
		error = requests_remember(txn, writer->keys, &job->id, clock_wall_ms(), job->reply,
					  job->owners, job->n_owners);
	return error;
}

/* Each job has a transaction of its own inside the group's, so that it fails alone. */
void writer_run_member(struct writer *writer, struct member *member, struct db_txn *group)
{
	struct db_txn txn;

	writer_beat(writer);
	/* One with a request has its answer there. */
	if (member->was_made && !member->job->has_request)
		return;
	member->error = db_begin_nested(group, &txn);
	if (member->error)
		return;
	member->error = writer_run_job(writer, member, &txn);
	if (member->error)
		db_abort(&txn);
	else
		member->error = db_commit(&txn);
}

int writer_commit(struct writer *writer, struct db_txn *txn, uint64_t position)
{
	struct changes_place head;
	struct audit_receipt audit;
	const bool is_news = writer->options.on_disk &&
			     position != atomic_load(&writer->position) &&
			     !changes_head(txn, &head);
	int error = audit_head(txn, &audit);

	if (error) {
		db_abort(txn);
		return error;
	}
	/* Readers can see it before the call returns. */
	atomic_store(&writer->visible, position);
	error = budget_commit(writer, txn);
	if (error)
		return error;
	if (is_news)
		writer->options.on_disk(writer->options.ctx, head);
	atomic_store(&writer->audited, audit.sequence);
	atomic_store(&writer->position, position);
	pthread_mutex_lock(&writer->listener_lock);
	if (writer->committed)
		writer->committed(writer->listener, position);
	pthread_mutex_unlock(&writer->listener_lock);
	return 0;
}

/* Where the disk has no room a write is not even tried: failing, it would end all others. */
int writer_begin(struct writer *writer, struct db_txn *txn)
{
	struct db_room room;
	int error;

	db_make_room(writer->db);
	db_room(writer->db, &room);
	if (!room.can_write && !db_is_read_only(writer->db))
		return BM_EFULL;
	error = db_begin_write(writer->db, txn);
	db_use_fronts(txn);
	return error;
}

static int writer_forget_due(struct writer *writer, struct db_txn *txn, unsigned jobs)
{
	int error;

	writer->unforgotten += jobs;
	if (jobs && writer->unforgotten < FORGET_JOBS && db_count(txn, DB_CHANGES) > FORGET_LARGE)
		return txn->error;
	jobs = writer->unforgotten;
	writer->unforgotten = 0;
	error = requests_forget_old(txn, clock_earliest_ms());
	return error ? error
		     : changes_prune(txn, &writer->options.changes, clock_earliest_ms(),
				     PRUNED_AT_ONCE + PRUNED_FOR_A_JOB * jobs);
}

/* A damaged page among the oldest changes or replies must not fail every decision. */
int writer_forget(struct writer *writer, struct db_txn *txn, unsigned jobs)
{
	struct db_txn trial;
	int error;

	if (txn->error || !pages_damaged(writer->db))
		return writer_forget_due(writer, txn, jobs);
	error = db_begin_nested(txn, &trial);
	if (!error)
		error = writer_forget_due(writer, &trial, jobs);
	if (!error)
		return db_commit(&trial);
	db_abort(&trial);
	return error == BM_ECORRUPT ? 0 : error;
}

void writer_note_group(struct writer *writer, const struct member *group, unsigned n, int error)
{
	pthread_mutex_lock(&writer->lock);
	writer->stat.jobs += n;
	writer->stat.commits += !error;
	for (unsigned i = 0; i < n; i++)
		writer->stat.repeats += group[i].recalled != NULL;
	if (db_is_read_only(writer->db) && !writer->stat.failed) {
		writer->stat.failed = error ? error : BM_EREADONLY;
		log_error("store_read_only", "reason=%s", bm_error_reason(writer->stat.failed));
	}
	pthread_mutex_unlock(&writer->lock);
}

void writer_tell_group(struct member *group, unsigned n, int error)
{
	for (unsigned i = 0; i < n; i++) {
		struct member *member = &group[i];
		void *recalled = member->recalled;
		size_t len = recalled ? member->job->reply.len : 0;

		member->job->done(member->job, error ? error : member->error);
		bytes_discard(recalled, len);
	}
}

int job_queue_add(struct job_queue *queue, struct writer_job *job, unsigned capacity)
{
	const bool is_bulk = job->kind == WRITER_BULK;

	if (queue->n == capacity || (is_bulk && queue->bulk >= capacity - capacity / 4))
		return BM_EBUSY;
	if (queue->n++)
		queue->last->next = job;
	else
		queue->head = job;
	queue->last = job;
	queue->bulk += is_bulk;
	return 0;
}

unsigned job_queue_take(struct job_queue *queue, struct member *group, unsigned max,
			unsigned max_bulk)
{
	struct writer_job **link = &queue->head, *kept = NULL;
	unsigned n = 0, left = queue->n;

	for (; left && n < max; left--) {
		struct writer_job *job = *link;
		const bool is_bulk = job->kind == WRITER_BULK;

		if (is_bulk && !max_bulk) {
			kept = job;
			link = &job->next;
			continue;
		}
		*link = job->next;
		group[n++] = (struct member){.job = job};
		max_bulk -= is_bulk;
		queue->bulk -= is_bulk;
	}
	if (!left)
		queue->last = kept;
	queue->n -= n;
	return n;
}
