/* The books of the background jobs: which one rests, which has failed where, and when it is
 * retried. */
#include <stdio.h>

#include "base/log.h"
#include "group.h"

#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS   60000

struct jobs *writer_jobs(struct writer *writer)
{
	return &writer->jobs;
}

void jobs_init(struct jobs *jobs, struct writer *writer)
{
	jobs->writer = writer;
	pthread_mutex_init(&jobs->lock, NULL);
	pthread_cond_init(&jobs->idle, NULL);
}

void jobs_deinit(struct jobs *jobs)
{
	pthread_cond_destroy(&jobs->idle);
	pthread_mutex_destroy(&jobs->lock);
}

void jobs_add(struct jobs *jobs, const struct job *job, void *ctx)
{
	pthread_mutex_lock(&jobs->lock);
	assert(jobs->n < JOBS_MAX);
	jobs->slots[jobs->n++] = (struct job_slot){.jobs = jobs, .ctx = ctx, .state.job = job};
	pthread_mutex_unlock(&jobs->lock);
	jobs_set_interval(jobs, job, job->interval_ms);
}

void jobs_remove(struct jobs *jobs)
{
	pthread_mutex_lock(&jobs->lock);
	jobs->n = jobs->n_upkeep;
	pthread_mutex_unlock(&jobs->lock);
	atomic_store(&jobs->stops, false);
}

struct job_slot *jobs_find(struct jobs *jobs, const struct job *job)
{
	for (size_t i = 0; i < jobs->n; i++) {
		if (jobs->slots[i].state.job == job)
			return &jobs->slots[i];
	}
	return NULL;
}

void jobs_set_interval(struct jobs *jobs, const struct job *job, int64_t interval_ms)
{
	struct job_slot *slot;

	pthread_mutex_lock(&jobs->lock);
	slot = jobs_find(jobs, job);
	if (slot) {
		slot->interval_ms = interval_ms;
		slot->due_ns = clock_monotonic_ns() + interval_ms * CLOCK_NS_PER_MS;
	}
	pthread_mutex_unlock(&jobs->lock);
}

void jobs_wake(struct jobs *jobs, const struct job *job)
{
	struct job_slot *slot;

	pthread_mutex_lock(&jobs->lock);
	slot = jobs_find(jobs, job);
	if (slot)
		slot->is_woken = true;
	pthread_mutex_unlock(&jobs->lock);
}

int64_t jobs_next_upkeep_ns(struct jobs *jobs)
{
	const int64_t now_ns = clock_monotonic_ns();
	int64_t next_ns = CLOCK_FOREVER;

	pthread_mutex_lock(&jobs->lock);
	for (size_t i = 0; i < jobs->n_upkeep; i++) {
		if (jobs->slots[i].due_ns > now_ns)
			next_ns = MIN(next_ns, jobs->slots[i].due_ns);
	}
	pthread_mutex_unlock(&jobs->lock);
	return next_ns;
}

static struct job_fault *job_find_fault(struct job_state *state, const char *gallery)
{
	for (size_t i = 0; i < state->n_faults; i++) {
		if (!strcmp(state->faults[i].gallery, gallery))
			return &state->faults[i];
	}
	return NULL;
}

static bool job_rests_in(struct job_slot *slot, const char *gallery, int64_t now_ns)
{
	const struct job_fault *fault = job_find_fault(&slot->state, gallery);

	return fault && now_ns < fault->retry_ns;
}

/* Only the thread that has taken a job changes its faults, so it reads them without the lock. */
static bool job_enter_gallery(struct job_step *step, const char *gallery)
{
	struct job_slot *slot = (struct job_slot *)step;
	const bool enters = !job_rests_in(slot, gallery, slot->began_ns);

	snprintf(slot->gallery, sizeof(slot->gallery), "%s", enters ? gallery : "");
	return enters;
}

/* The caller holds the lock. */
static void job_prepare_step(struct job_slot *slot)
{
	slot->began_ns = clock_monotonic_ns();
	slot->gallery[0] = '\0';
	slot->step = (struct job_step){.ctx = slot->ctx,
				       .stop = &slot->jobs->stops,
				       .enter = job_enter_gallery,
				       .rest_ms = slot->interval_ms};
	for (size_t i = 0; i < slot->state.n_faults; i++)
		slot->step.is_retry |= slot->state.faults[i].retry_ns <= slot->began_ns;
}

/* The caller holds the lock. */
static bool job_rests(struct job_slot *slot)
{
	const int64_t now_ns = clock_monotonic_ns();

	if (now_ns < slot->due_ns && slot->is_woken) {
		slot->due_ns = now_ns;
		slot->is_woken = false;
	}
	return now_ns < slot->due_ns || job_rests_in(slot, "", now_ns);
}

bool job_take(struct job_slot *slot, bool ignores_rest)
{
	bool is_taken;

	pthread_mutex_lock(&slot->jobs->lock);
	is_taken = !slot->state.is_under_way && (ignores_rest || !job_rests(slot));
	if (is_taken) {
		slot->state.is_under_way = true;
		job_prepare_step(slot);
	}
	pthread_mutex_unlock(&slot->jobs->lock);
	return is_taken;
}

void job_release(struct job_slot *slot)
{
	struct jobs *jobs = slot->jobs;

	pthread_mutex_lock(&jobs->lock);
	slot->state.is_under_way = false;
	pthread_cond_broadcast(&jobs->idle);
	pthread_mutex_unlock(&jobs->lock);
}

/*
 * A step that has left nothing has been in every gallery whose rest was over. So a fault also ends
 * with its gallery, or with the record that caused it. Returns whether the job continues.
 */
static bool job_note_success(struct job_slot *slot)
{
	struct job_state *state = &slot->state;
	size_t left = 0;

	for (size_t i = 0; i < state->n_faults; i++) {
		const struct job_fault fault = state->faults[i];
		const bool was_there = !slot->step.more || !*fault.gallery ||
				       !strcmp(fault.gallery, slot->gallery);

		if (!was_there || fault.retry_ns > slot->began_ns)
			state->faults[left++] = fault;
	}
	state->n_faults = left;
	if (!left)
		state->succeeded_ms = clock_wall_ms();
	if (!slot->step.more)
		slot->due_ns = slot->began_ns + slot->step.rest_ms * CLOCK_NS_PER_MS;
	return slot->step.more;
}

/* Returns whether the job continues in other galleries. */
static bool job_note_failure(struct job_slot *slot, int error)
{
	struct job_state *state = &slot->state;
	struct job_fault *fault = job_find_fault(state, slot->gallery);

	if (!fault && state->n_faults >= JOB_MAX_FAULTS) {
		slot->gallery[0] = '\0';
		fault = job_find_fault(state, "");
	}
	if (!fault) {
		fault = &state->faults[state->n_faults++];
		*fault = (struct job_fault){0};
		memcpy(fault->gallery, slot->gallery, sizeof(fault->gallery));
	}
	fault->error = error;
	fault->rest_ms = fault->rest_ms ? MIN(2 * fault->rest_ms, RETRY_MAX_MS) : RETRY_FIRST_MS;
	fault->retry_ns = clock_monotonic_ns() + fault->rest_ms * CLOCK_NS_PER_MS;
	state->failures++;
	return *fault->gallery;
}

/*
 * These errors say that the daemon cannot write just now. They are no fault of a job. But if a
 * job's own statement fails while the node reaches PostgreSQL, no other alert would report that.
 */
static bool job_was_put_off(const struct job_slot *slot, int error)
{
	if (error == BM_ELOG && slot->state.job->place == JOB_THREAD) {
		struct writer_log_stat log;

		writer_log_stat(slot->jobs->writer, &log);
		return !log.knows_head;
	}
	return error == BM_EBUSY || error == BM_EDRAIN || error == BM_ECANCELLED ||
	       error == BM_ELOG || error == BM_EFOLLOWER || error == BM_ESUPERSEDED ||
	       error == BM_EUNSETTLED || error == BM_EWENTBACK || error == BM_ETOKEN;
}

bool job_note(struct job_slot *slot, int error)
{
	const struct job *job = slot->state.job;
	const bool has_failed = error && !job_was_put_off(slot, error);
	bool continues = false;

	if (has_failed)
		log_error(job->place == JOB_SHARED ? "retention_failed" : "upkeep_failed",
			  "reason=%s job=%s gallery=%s", bm_error_reason(error), job->name,
			  slot->gallery);
	pthread_mutex_lock(&slot->jobs->lock);
	if (!error)
		continues = job_note_success(slot);
	else if (has_failed)
		continues = job_note_failure(slot, error);
	else
		slot->due_ns =
			slot->began_ns + MIN(slot->interval_ms, RETRY_MAX_MS) * CLOCK_NS_PER_MS;
	job_prepare_step(slot);
	pthread_mutex_unlock(&slot->jobs->lock);
	return continues;
}

/* Each count has its own transaction, since a damaged record ends one. */
static int job_count_backlog(const struct job_slot *slot, uint64_t *out)
{
	const struct job *job = slot->state.job;
	struct db_txn txn;
	const int error = db_begin_read(slot->jobs->writer->db, &txn);

	if (error)
		return error;
	*out = job->backlog ? job->backlog(slot->ctx, &txn)
			    : job->is_due && job->is_due(slot->ctx, &txn);
	db_abort(&txn);
	return 0;
}

int jobs_report(struct jobs *jobs, struct jobs_report *out)
{
	int error = 0;

	pthread_mutex_lock(&jobs->lock);
	for (out->n = 0; out->n < jobs->n; out->n++)
		out->states[out->n] = jobs->slots[out->n].state;
	pthread_mutex_unlock(&jobs->lock);
	for (size_t i = 0; !error && i < out->n; i++)
		error = job_count_backlog(&jobs->slots[i], &out->states[i].backlog);
	return error;
}
