#include "group.h"

#include <semaphore.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/priority.h"
#include "store/audit/audit.h"

/* Under steady load upkeep takes a step after this many commits, unless it rests. */
#define UPKEEP_COMMITS 16
/*
 * It also takes a step after this many jobs, so that the audit log's index keeps up with large
 * groups.
 */
#define UPKEEP_JOBS 512

int writer_submit(struct writer *writer, struct writer_job *job)
{
	bool is_shared = false;
	int error = 0;

	job->next = NULL;
	job->repeated = false;
	job->reply = (struct bytes){0};
	job->owners = NULL;
	job->n_owners = 0;
	if (writer->sharing)
		error = log_thread_wants(writer->sharing, job, &is_shared);
	if (error)
		return error;
	if (is_shared)
		return log_thread_submit(writer->sharing, job);
	pthread_mutex_lock(&writer->lock);
	error = writer->closing ? BM_EDRAIN
				: job_queue_add(&writer->queue, job, writer->options.capacity);
	pthread_mutex_unlock(&writer->lock);
	/* Under the lock, who wakes would run into it. */
	if (!error)
		pthread_cond_signal(&writer->work);
	return error;
}

struct writer_runner {
	sem_t over;
	int error;
};

static void writer_end_run(struct writer_job *job, int error)
{
	job->runner->error = error;
	sem_post(&job->runner->over);
}

static int writer_await_run(struct writer *writer, struct writer_job *job,
			    struct writer_runner *runner)
{
	int error;

	job->runner = runner;
	job->done = writer_end_run;
	error = writer_submit(writer, job);
	while (!error && sem_wait(&runner->over))
		continue;
	job->runner = NULL;
	return error ?: runner->error;
}

int writer_run(struct writer *writer, struct writer_job *job)
{
	struct writer_runner runner = {0};
	int error;

	if (sem_init(&runner.over, 0, 0))
		return BM_ENOMEM;
	error = writer_await_run(writer, job, &runner);
	sem_destroy(&runner.over);
	return error;
}

/* Runs the task that waits; false where there is none. */
static bool writer_run_task(struct writer *writer)
{
	struct writer_task *task;

	pthread_mutex_lock(&writer->lock);
	task = writer->task;
	writer->task = NULL;
	pthread_mutex_unlock(&writer->lock);
	if (!task)
		return false;
	task->run(task);
	pthread_mutex_lock(&writer->lock);
	task->is_done = true;
	pthread_cond_signal(&writer->task_done);
	pthread_mutex_unlock(&writer->lock);
	return true;
}

/* Waits for jobs, a task or the end of a rest. Returns false if no more work will come. */
static bool writer_take_group(struct writer *writer, unsigned *taken)
{
	bool goes_on;

	pthread_mutex_lock(&writer->lock);
	while (!writer_is_wanted(writer)) {
		int64_t until_ns = MIN(writer_next_wait_ns(writer), writer->overdue_ns), wait_ns;

		until_ns = MIN(until_ns, contact_due_ns(writer));
		if (writer->queue.bulk)
			until_ns = MIN(until_ns, writer->pace.rest_until_ns);
		until_ns = MIN(until_ns, MAX(writer->upkeep_due_ns, writer->pace.rest_until_ns));
		wait_ns = until_ns - clock_monotonic_ns();
		if (wait_ns <= 0)
			break;
		pulse_wait(&writer->pulse, &writer->work, &writer->lock, wait_ns);
	}
	goes_on = writer->queue.n || writer->task || !writer->closing;
	*taken = job_queue_take(&writer->queue, writer->group, writer->options.max_group,
				writer_bulk_allowed(writer));
	pthread_mutex_unlock(&writer->lock);
	return goes_on;
}

void writer_listen(struct writer *writer, void (*committed)(void *ctx, uint64_t position),
		   void *ctx)
{
	pthread_mutex_lock(&writer->listener_lock);
	writer->committed = committed;
	writer->listener = ctx;
	pthread_mutex_unlock(&writer->listener_lock);
}

/* A change that the shared log does not have would part this node from all others. */
static int writer_check_place(const struct writer *writer, struct db_txn *txn, uint64_t before,
			      struct changes_place *after)
{
	int error = changes_head(txn, after);

	return error || !writer->sharing || after->sequence == before ? error : BM_EINTERNAL;
}

/* Lowers *n if the budget of pages leaves some of the jobs to the next transaction. */
static int writer_write_group(struct writer *writer, struct member *group, unsigned *n)
{
	struct changes_place before, after = {0};
	struct db_txn txn;
	int error;

	writer_beat(writer);
	error = writer_begin(writer, &txn);
	if (error)
		return error;
	error = changes_head(&txn, &before);
	for (unsigned i = 0; i < *n; i++) {
		writer_run_member(writer, &group[i], &txn);
		if (i + 1 < *n && budget_is_spent(writer, &txn))
			*n = i + 1;
	}
	writer_beat(writer);
	if (!error)
		error = writer_check_place(writer, &txn, before.sequence, &after);
	if (!error)
		error = writer_forget(writer, &txn,
				      *n + (unsigned)(after.sequence - before.sequence));
	if (error) {
		db_abort(&txn);
		return error;
	}
	return writer_commit(writer, &txn, after.sequence);
}

static bool writer_group_has(const struct member *group, unsigned n, enum writer_job_kind kind)
{
	while (n && group[n - 1].job->kind != kind)
		n--;
	return n;
}

/* Returns how many of the jobs are done. */
static unsigned writer_serve_group(struct writer *writer, struct member *group, unsigned n)
{
	const int64_t began_ns = clock_monotonic_ns();
	int error;

	if (writer_group_has(group, n, WRITER_URGENT))
		pace_note_urgent(&writer->pace, began_ns);
	error = writer_write_group(writer, group, &n);
	if (writer_group_has(group, n, WRITER_BULK))
		pace_note_step(&writer->pace, began_ns, clock_monotonic_ns());
	writer_note_group(writer, group, n, error);
	writer_tell_group(group, n, error);
	return n;
}

static void writer_save_contact(struct writer *writer)
{
	struct db_txn txn;
	int error;

	writer_beat(writer);
	error = writer_begin(writer, &txn);
	contact_save(writer, error ? NULL : &txn);
	if (!error)
		error = budget_commit(writer, &txn);
	if (error)
		writer_note_group(writer, NULL, 0, error);
}

static void *writer_main(void *arg)
{
	struct writer *writer = arg;
	unsigned n, since_upkeep = 0, jobs = 0;

	pthread_setname_np(pthread_self(), "writer");
	priority_prompt();
	/* What an earlier daemon left undone, a move to another key or an erasure, continues. */
	upkeep_run(writer);
	while (writer_take_group(writer, &n)) {
		/* Bulk jobs start the next rest, so check now whether upkeep may run. */
		const bool has_rested = !writer_rests(writer);

		if (contact_due_ns(writer) <= clock_monotonic_ns())
			writer_save_contact(writer);
		for (unsigned done = 0; done < n;)
			done += writer_serve_group(writer, writer->group + done, n - done);
		/* It may wait for the log, and looks whether jobs have come meanwhile. */
		while (writer_run_task(writer))
			;
		writer_end_waits(writer);
		overdue_end(writer);
		jobs += n;
		if (++since_upkeep < UPKEEP_COMMITS && jobs < UPKEEP_JOBS &&
		    writer_is_called(writer))
			continue;
		if (has_rested) {
			since_upkeep = jobs = 0;
			upkeep_run(writer);
		} else {
			writer->upkeep_due_ns = 0; /* checked again when the rest ends */
		}
	}
	if (contact_due_ns(writer) != CLOCK_FOREVER)
		writer_save_contact(writer);
	upkeep_end(writer);
	pulse_end(&writer->pulse);
	return NULL;
}

static int writer_read_position(struct writer *writer)
{
	struct audit_receipt audit = {0};
	struct changes_place place;
	enum writer_role role;
	struct db_txn txn;
	int error = db_begin_read(writer->db, &txn);

	if (error)
		return error;
	role = role_at_start(writer, &txn);
	error = txn.error ? txn.error : changes_head(&txn, &place);
	if (!error)
		error = audit_head(&txn, &audit);
	db_abort(&txn);
	atomic_init(&writer->role, (int)role);
	atomic_init(&writer->audited, audit.sequence);
	atomic_init(&writer->position, place.sequence);
	atomic_init(&writer->visible, place.sequence);
	if (!error && writer->options.on_disk)
		writer->options.on_disk(writer->options.ctx, place);
	return error;
}

static void writer_free(struct writer *writer)
{
	jobs_deinit(&writer->jobs);
	pthread_cond_destroy(&writer->task_done);
	pthread_cond_destroy(&writer->work);
	pthread_mutex_destroy(&writer->listener_lock);
	pthread_mutex_destroy(&writer->contact.lock);
	pthread_mutex_destroy(&writer->lock);
	free(writer->group);
	free(writer);
}

int writer_open(struct db *db, struct gallery_store *store, const struct keys *keys,
		const struct writer_options *options, struct writer **out)
{
	struct writer *writer = calloc(1, sizeof(*writer));
	int error;

	if (!writer)
		return BM_ENOMEM;
	writer->db = db;
	writer->store = store;
	writer->keys = keys;
	writer->options = *options;
	writer->overdue_ns = CLOCK_FOREVER;
	error = writer_read_position(writer);
	if (error) {
		free(writer);
		return error;
	}
	pulse_init(&writer->pulse);
	atomic_init(&writer->budget, BUDGET_PAGES);
	jobs_init(&writer->jobs, writer);
	upkeep_add_jobs(writer);
	writer->group = calloc(options->max_group, sizeof(*writer->group));
	pthread_mutex_init(&writer->lock, NULL);
	pthread_mutex_init(&writer->listener_lock, NULL);
	pthread_cond_init(&writer->work, NULL);
	pthread_cond_init(&writer->task_done, NULL);
	writer->contact = (struct contact){.at_ns = CONTACT_NEVER, .due_ns = CLOCK_FOREVER};
	pthread_mutex_init(&writer->contact.lock, NULL);
	if (options->follows)
		(void)contact_recall(writer, options->max_age_ms);
	if (!writer->group || pthread_create(&writer->thread, NULL, writer_main, writer)) {
		writer_free(writer);
		return BM_ENOMEM;
	}
	*out = writer;
	return 0;
}

void writer_close(struct writer *writer)
{
	if (!writer)
		return;
	log_thread_stop(writer->sharing);
	pthread_mutex_lock(&writer->lock);
	writer->closing = true;
	pthread_cond_signal(&writer->work);
	pthread_mutex_unlock(&writer->lock);
	pthread_join(writer->thread, NULL);
	assert(!writer->waits);
	log_thread_free(writer->sharing);
	writer_free(writer);
}

void writer_stat(struct writer *writer, struct writer_stat *out)
{
	pthread_mutex_lock(&writer->lock);
	*out = writer->stat;
	out->waiting = writer->queue.n;
	out->late_ms = pulse_late_ms(&writer->pulse, clock_monotonic_ns());
	pthread_mutex_unlock(&writer->lock);
	if (writer->sharing)
		out->waiting += log_thread_waiting(writer->sharing);
}

bool writer_hangs(struct writer *writer)
{
	struct writer_stat stat;

	if (pulse_late_ms(&writer->pulse, clock_monotonic_ns()) < PULSE_HANGS_MS)
		return false;
	/* With nothing waiting it may only have been paused with the whole machine. */
	writer_stat(writer, &stat);
	return stat.waiting;
}
