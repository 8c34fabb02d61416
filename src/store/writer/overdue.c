/*
 * Optional jobs (writer.h) that the shared log does not take in time. The log's thread may be
 * waiting for a server that hangs, so the writer's thread ends them.
 */
#include <sys/param.h>

#include "base/clock.h"
#include "log_thread.h"

/* An optional job waits at most options.patience_ms divided by this number. */
#define OVERDUE_DIVISOR 10
/* The pause before the next try, if the log's thread is using its group. */
#define OVERDUE_RETRY_NS (10 * CLOCK_NS_PER_MS)

int overdue_limit(const struct log_thread *sharing, struct writer_job *job)
{
	const int64_t wait_ns = sharing->options.patience_ms * CLOCK_NS_PER_MS / OVERDUE_DIVISOR;
	const int64_t age_ns = job->submitted_ns - writer_contact(sharing->writer).at_ns;

	if (sharing->options.decisions_too)
		job->optional_ns = 0;
	if (!job->optional_ns)
		return 0;
	assert(!job->has_request);
	job->optional_ns = MIN(job->optional_ns, job->submitted_ns + wait_ns);
	return age_ns > BEAT_MS * CLOCK_NS_PER_MS * 2 + wait_ns ? BM_ELOG : 0;
}

void overdue_watch(struct writer *writer, int64_t due_ns)
{
	pthread_mutex_lock(&writer->lock);
	writer->overdue_ns = MIN(writer->overdue_ns, due_ns);
	pthread_mutex_unlock(&writer->lock);
	pthread_cond_signal(&writer->work);
}

struct overdue {
	int64_t now_ns, next_ns;
	struct writer_job *jobs;
};

/* If the job is overdue, this adds it to the list and returns true. */
static bool overdue_take(struct overdue *overdue, struct writer_job *job)
{
	const int64_t due_ns = job->optional_ns ?: CLOCK_FOREVER;

	if (due_ns > overdue->now_ns) {
		overdue->next_ns = MIN(overdue->next_ns, due_ns);
		return false;
	}
	job->next = overdue->jobs;
	overdue->jobs = job;
	return true;
}

static void overdue_take_queued(struct overdue *overdue, struct job_queue *queue)
{
	struct writer_job **link = &queue->head;

	for (unsigned left = queue->n; left; left--) {
		struct writer_job *job = *link, *next = job->next;

		if (overdue_take(overdue, job)) {
			*link = next;
			queue->n--;
			queue->bulk -= job->kind == WRITER_BULK;
		} else {
			queue->last = job;
			link = &job->next;
		}
	}
}

static void overdue_take_all(struct overdue *overdue, struct log_thread *sharing)
{
	unsigned left = 0;

	/* The log's thread may hold the lock while it waits for this thread. */
	if (pthread_mutex_trylock(&sharing->group_lock)) {
		overdue->next_ns = overdue->now_ns + OVERDUE_RETRY_NS;
		return;
	}
	for (unsigned i = 0; i < sharing->n; i++) {
		if (!overdue_take(overdue, sharing->group[i].job))
			sharing->group[left++] = sharing->group[i];
	}
	sharing->n = left;
	pthread_mutex_lock(&sharing->lock);
	overdue_take_queued(overdue, &sharing->queue);
	pthread_mutex_unlock(&sharing->lock);
	pthread_mutex_unlock(&sharing->group_lock);
}

void overdue_end(struct writer *writer)
{
	struct overdue overdue = {clock_monotonic_ns(), CLOCK_FOREVER, NULL};
	bool is_due;

	pthread_mutex_lock(&writer->lock);
	is_due = writer->overdue_ns <= overdue.now_ns;
	if (is_due)
		writer->overdue_ns = CLOCK_FOREVER;
	pthread_mutex_unlock(&writer->lock);
	if (!is_due)
		return;
	overdue_take_all(&overdue, writer->sharing);
	overdue_watch(writer, overdue.next_ns);
	while (overdue.jobs) {
		struct writer_job *job = overdue.jobs;

		overdue.jobs = job->next;
		job->done(job, BM_ELOG);
	}
}
