/* Runs the jobs that a tick starts: in the writer's groups, or on threads of their own. */
#include "base/priority.h"
#include "group.h"

static void job_submit(struct job_slot *slot);

/* Returns whether another step follows. Otherwise the job is released. */
static bool job_end_step(struct job_slot *slot, int error)
{
	if (slot->state.job->done)
		slot->state.job->done(slot->ctx, error);
	if (job_note(slot, error) && !atomic_load(&slot->jobs->stops))
		return true;
	job_release(slot);
	return false;
}

static struct job_slot *job_of_write(struct writer_job *write)
{
	return (void *)((char *)write - offsetof(struct job_slot, write));
}

static int job_apply(struct writer_job *write, struct gallery_store *store, struct db_txn *txn)
{
	struct job_slot *slot = job_of_write(write);

	(void)store;
	slot->step.txn = txn;
	return slot->state.job->step(&slot->step);
}

/* The next step queues behind the calls that have come meanwhile. */
static void job_written(struct writer_job *write, int error)
{
	if (job_end_step(job_of_write(write), error))
		job_submit(job_of_write(write));
}

static int job_submit_write(struct job_slot *slot)
{
	const bool is_shared = slot->state.job->place == JOB_SHARED;

	slot->write = (struct writer_job){.apply = job_apply,
					  .done = job_written,
					  .deadline_ns = CLOCK_FOREVER,
					  .kind = is_shared ? WRITER_BULK : WRITER_PLAIN,
					  .shared = is_shared};
	return writer_submit(slot->jobs->writer, &slot->write);
}

static int job_begin_thread(void *ctx, unsigned index, void **state)
{
	(void)ctx;
	(void)index;
	*state = NULL;
	priority_behind();
	priority_defer();
	return 0;
}

static void job_run_thread(void *ctx, void *state, struct batch_item *item)
{
	struct job_slot *slot = ctx;

	(void)state;
	(void)item;
	while (job_end_step(slot, slot->state.job->step(&slot->step)))
		;
}

static void job_drop(void *ctx, struct batch_item *item, int error)
{
	(void)item;
	(void)error;
	job_release(ctx);
}

static int job_submit_thread(struct job_slot *slot)
{
	const struct batch_pool_options options = {
		.name = slot->state.job->name,
		.threads = 1,
		.capacity = 1,
		.item_ms = UINT32_MAX,
		.ctx = slot,
		.start = job_begin_thread,
		.run = job_run_thread,
		.drop = job_drop,
	};
	const int error = slot->thread ? 0 : batch_pool_open(&options, &slot->thread);

	slot->item = (struct batch_item){.priority = BATCH_BULK, .deadline_ns = CLOCK_FOREVER};
	return error ? error : batch_pool_submit(slot->thread, &slot->item);
}

static void job_submit(struct job_slot *slot)
{
	const int error = slot->state.job->place == JOB_THREAD ? job_submit_thread(slot)
							       : job_submit_write(slot);

	/* The step has entered no gallery, so no other follows. */
	if (error)
		(void)job_end_step(slot, error);
}

static int job_ask(const struct job_slot *slot, bool *is_due)
{
	const struct job *job = slot->state.job;
	struct writer *writer = slot->jobs->writer;
	struct db_txn txn;
	int error;

	*is_due = job->place != JOB_SHARED || !writer_may_change(writer);
	if (!*is_due || (!job->is_due && !job->backlog))
		return 0;
	error = db_begin_read(writer->db, &txn);
	if (error)
		return error;
	*is_due = job->is_due ? job->is_due(slot->ctx, &txn) : job->backlog(slot->ctx, &txn) > 0;
	db_abort(&txn);
	return *is_due ? 0 : txn.error;
}

/* The caller has taken the job. */
static void job_start(struct job_slot *slot)
{
	bool is_due;
	const int error = job_ask(slot, &is_due);

	if (!error && is_due) {
		job_submit(slot);
		return;
	}
	(void)job_note(slot, error);
	job_release(slot);
}

void jobs_tick(struct jobs *jobs)
{
	for (size_t i = jobs->n_upkeep; i < jobs->n && !atomic_load(&jobs->stops); i++) {
		if (job_take(&jobs->slots[i], false))
			job_start(&jobs->slots[i]);
	}
}

static void job_await(struct job_slot *slot)
{
	pthread_mutex_lock(&slot->jobs->lock);
	while (slot->state.is_under_way)
		pthread_cond_wait(&slot->jobs->idle, &slot->jobs->lock);
	pthread_mutex_unlock(&slot->jobs->lock);
}

void jobs_stop(struct jobs *jobs)
{
	atomic_store(&jobs->stops, true);
	for (size_t i = jobs->n_upkeep; i < jobs->n; i++) {
		struct job_slot *slot = &jobs->slots[i];

		job_await(slot);
		if (slot->thread)
			batch_pool_close(slot->thread);
		slot->thread = NULL;
	}
}

void jobs_flush(struct jobs *jobs, const struct job *job)
{
	struct job_slot *slot = jobs_find(jobs, job);

	if (!slot || !job_take(slot, true))
		return;
	job_start(slot);
	job_await(slot);
}
