/*
 * The table of background jobs (db/job.h), and their runner. The writer has one table, with the
 * store's own jobs. The service adds those of its features.
 *
 * A job that fails rests for a second, and twice as long after each further failure, up to a
 * minute. If it has failed in a gallery, it continues in the others.
 *
 * Thread: jobs_add, jobs_tick, jobs_stop, jobs_flush and jobs_remove on one thread at a time; the
 * others on any.  Errors: BM_ENOMEM, and those of db.h.
 * Owns: a struct job and its context are borrowed until jobs_remove.
 */
#ifndef STORE_WRITER_JOBS_H
#define STORE_WRITER_JOBS_H

#include "store/db/job.h"
#include "writer.h"

#define JOBS_MAX 64
/* A job that fails in more galleries than this rests in all of them. */
#define JOB_MAX_FAULTS 16

struct jobs;

struct jobs *writer_jobs(struct writer *writer);

/* Adds a job that ticks start. Its first step is due after its interval. */
void jobs_add(struct jobs *jobs, const struct job *job, void *ctx);
/* Replaces the job's interval by a configured one. */
void jobs_set_interval(struct jobs *jobs, const struct job *job, int64_t interval_ms);
/* Ends the job's present rest, or else its next one. It does not shorten a rest after a failure. */
void jobs_wake(struct jobs *jobs, const struct job *job);
/* Starts the jobs that are due. */
void jobs_tick(struct jobs *jobs);

/* Starts no further step of the added jobs, and waits for the steps under way. */
void jobs_stop(struct jobs *jobs);
/* Runs a job now if it is due, and waits for it. After jobs_stop, that is one last step. */
void jobs_flush(struct jobs *jobs, const struct job *job);
/* After jobs_stop: removes the added jobs. No jobs_report may be under way. */
void jobs_remove(struct jobs *jobs);

/* A failure that no success has followed yet. */
struct job_fault {
	char gallery[GALLERY_NAME_MAX + 1]; /* "" if it concerns the whole job */
	int error;
	int64_t rest_ms, retry_ns;
};

struct job_state {
	const struct job *job;
	bool is_under_way;
	uint64_t backlog, failures;
	int64_t succeeded_ms; /* when it last worked, or had nothing to do; 0 for never */
	size_t n_faults;
	struct job_fault faults[JOB_MAX_FAULTS + 1];
};

struct jobs_report {
	size_t n;
	struct job_state states[JOBS_MAX];
};
int jobs_report(struct jobs *jobs, struct jobs_report *out) BM_MUST_CHECK;

#endif
