#include "queue.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct queue_thread {
	struct queue *queue;
	struct worker worker;
	pthread_t thread;
};

struct queue {
	struct queue_options options;
	int stop; /* eventfd */
	pthread_mutex_t lock;
	pthread_cond_t changed;
	bool stopping;
	struct job *first; /* in the broker's order */
	size_t n;
	unsigned n_threads; /* that were started */
	struct queue_thread threads[];
};

static bool queue_is_question(const struct job *job)
{
	return job->kind > JOB_DELETE;
}

static bool queue_must_follow(const struct job *job, const struct job *running)
{
	return running->is_running && !queue_is_question(running) &&
	       (job->kind != running->kind || !strcmp(job->reference_id, running->reference_id));
}

/* Whether a request must wait for one that is under way. */
static bool queue_is_held(const struct queue *queue, const struct job *job)
{
	for (const struct job *each = queue->first; each; each = each->next) {
		if (queue_must_follow(job, each))
			return true;
	}
	return false;
}

/* The next request that may begin, or NULL. */
static struct job *queue_next(const struct queue *queue)
{
	bool is_held = false;

	for (struct job *job = queue->first; job; job = job->next) {
		if (job->is_running)
			continue;
		if (queue_is_question(job))
			return job;
		/* None overtakes one that is held. */
		is_held = is_held || queue_is_held(queue, job);
		if (!is_held)
			return job;
	}
	return NULL;
}

static void queue_unlink(struct queue *queue, const struct job *job)
{
	struct job **at = &queue->first;

	while (*at != job)
		at = &(*at)->next;
	*at = job->next;
	queue->n--;
}

static void queue_work(struct queue *queue, struct worker *worker, struct job *job)
{
	enum failure failure;

	job->is_running = true;
	pthread_mutex_unlock(&queue->lock);
	failure = work_run(worker, job);
	arena_reset(&worker->arena);
	pthread_mutex_lock(&queue->lock);
	queue_unlink(queue, job);
	pthread_cond_broadcast(&queue->changed);
	pthread_mutex_unlock(&queue->lock);
	queue->options.done(queue->options.ctx, job, failure);
	pthread_mutex_lock(&queue->lock);
}

static void *queue_run(void *ctx)
{
	struct queue_thread *thread = ctx;
	struct queue *queue = thread->queue;

	pthread_setname_np(pthread_self(), "mosip");
	pthread_mutex_lock(&queue->lock);
	while (!queue->stopping) {
		struct job *job = queue_next(queue);

		if (job)
			queue_work(queue, &thread->worker, job);
		else
			pthread_cond_wait(&queue->changed, &queue->lock);
	}
	pthread_mutex_unlock(&queue->lock);
	return NULL;
}

static int queue_start_thread(struct queue *queue)
{
	struct queue_thread *thread = &queue->threads[queue->n_threads];
	int error = worker_open(queue->options.options, queue->options.access, queue->stop,
				&thread->worker);

	if (error)
		return error;
	thread->queue = queue;
	if (pthread_create(&thread->thread, NULL, queue_run, thread)) {
		worker_close(&thread->worker);
		return BM_ENOMEM;
	}
	queue->n_threads++;
	return 0;
}

int queue_open(const struct queue_options *options, struct queue **out)
{
	unsigned n = options->options->service.connections;
	struct queue *queue = calloc(1, sizeof(*queue) + n * sizeof(queue->threads[0]));
	int error;

	if (!queue)
		return BM_ENOMEM;
	queue->options = *options;
	pthread_mutex_init(&queue->lock, NULL);
	pthread_cond_init(&queue->changed, NULL);
	queue->stop = eventfd(0, EFD_CLOEXEC);
	error = queue->stop < 0 ? BM_ENOMEM : 0;
	while (!error && queue->n_threads < n)
		error = queue_start_thread(queue);
	if (error)
		queue_close(queue);
	else
		*out = queue;
	return error;
}

void queue_add(struct queue *queue, struct job *job)
{
	struct job **at = &queue->first;

	pthread_mutex_lock(&queue->lock);
	while (*at)
		at = &(*at)->next;
	*at = job;
	queue->n++;
	pthread_cond_signal(&queue->changed);
	pthread_mutex_unlock(&queue->lock);
}

void queue_forget(struct queue *queue, unsigned session)
{
	struct job **at = &queue->first;

	pthread_mutex_lock(&queue->lock);
	while (*at) {
		struct job *job = *at;

		if (job->is_running || job->message.session != session) {
			at = &job->next;
			continue;
		}
		*at = job->next;
		queue->n--;
		job_free(job);
	}
	pthread_mutex_unlock(&queue->lock);
}

size_t queue_count(struct queue *queue)
{
	size_t n;

	pthread_mutex_lock(&queue->lock);
	n = queue->n;
	pthread_mutex_unlock(&queue->lock);
	return n;
}

void queue_stop(struct queue *queue)
{
	pthread_mutex_lock(&queue->lock);
	queue->stopping = true;
	pthread_cond_broadcast(&queue->changed);
	pthread_mutex_unlock(&queue->lock);
	if (queue->stop >= 0)
		(void)eventfd_write(queue->stop, 1);
	for (; queue->n_threads; queue->n_threads--) {
		struct queue_thread *thread = &queue->threads[queue->n_threads - 1];

		pthread_join(thread->thread, NULL);
		worker_close(&thread->worker);
	}
}

void queue_close(struct queue *queue)
{
	queue_stop(queue);
	while (queue->first) {
		struct job *job = queue->first;

		queue->first = job->next;
		job_free(job);
	}
	if (queue->stop >= 0)
		close(queue->stop);
	pthread_cond_destroy(&queue->changed);
	pthread_mutex_destroy(&queue->lock);
	free(queue);
}
