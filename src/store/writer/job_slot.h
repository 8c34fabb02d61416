/*
 * The table of jobs, as the files of this module see it. jobs.c keeps its books, and job_tick.c and
 * upkeep.c run the steps.
 */
#ifndef STORE_WRITER_JOB_SLOT_H
#define STORE_WRITER_JOB_SLOT_H

#include <pthread.h>

#include "base/batch/batch.h"
#include "jobs.h"

struct job_slot {
	/* These belong to the thread that runs the step. */
	struct job_step step; /* first */
	char gallery[GALLERY_NAME_MAX + 1];
	int64_t began_ns;
	struct writer_job write;
	struct batch_item item;

	struct jobs *jobs;
	void *ctx;
	struct batch_pool *thread; /* made for the first step of a JOB_THREAD */

	/* These are under the table's lock. */
	struct job_state state;
	int64_t interval_ms, due_ns;
	bool is_woken;
};

struct jobs {
	struct writer *writer;
	atomic_bool stops;
	size_t n_upkeep; /* the first slots; they do not change while the writer runs */
	pthread_mutex_t lock;
	pthread_cond_t idle;
	size_t n;
	struct job_slot slots[JOBS_MAX];
};

void jobs_init(struct jobs *jobs, struct writer *writer);
void jobs_deinit(struct jobs *jobs);
/* Returns NULL if the job was not added. */
struct job_slot *jobs_find(struct jobs *jobs, const struct job *job);
/* Returns when the next rest of upkeep ends, or CLOCK_FOREVER. */
int64_t jobs_next_upkeep_ns(struct jobs *jobs);

/* Takes a job for a run of steps, up to job_release. Returns false if it rests or is under way. */
bool job_take(struct job_slot *slot, bool ignores_rest);
void job_release(struct job_slot *slot);
/* Notes the result of a step, and prepares the next. Returns whether that should follow at once. */
bool job_note(struct job_slot *slot, int error);

#endif
