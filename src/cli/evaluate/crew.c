/* The threads that work through a lot, and the progress of the whole run. */
#include <stdatomic.h>

#include "base/clock.h"
#include "base/processors.h"
#include "lot.h"

struct crew {
	void (*work)(struct folder_worker *worker, size_t at);
	atomic_size_t next;
	size_t n;
	bool connects;
};

struct crew_member {
	struct folder_worker worker;
	struct crew *crew;
};

static void *crew_work(void *data)
{
	struct crew_member *self = data;
	struct crew *crew = self->crew;
	const bool is_ready = !crew->connects || folder_worker_open(&self->worker);
	size_t at;

	while (is_ready && folder_goes_on(self->worker.folder) &&
	       (at = atomic_fetch_add(&crew->next, 1)) < crew->n)
		crew->work(&self->worker, at);
	folder_worker_close(&self->worker);
	return NULL;
}

/* With two calls for each core, a face worker has its next picture while an answer is written. */
int crew_run(struct lot *lot, size_t n, bool connects,
	     void (*work)(struct folder_worker *worker, size_t at))
{
	const size_t jobs = lot->e->cli->options.jobs ?: 2 * processors_count();
	struct crew crew = {.work = work, .n = n, .connects = connects};
	struct crew_member *members = calloc(jobs, sizeof(*members));
	size_t started = 0;

	for (; members && started < jobs && started < n; started++) {
		members[started] = (struct crew_member){{.folder = &lot->folder}, &crew};
		if (pthread_create(&members[started].worker.thread, NULL, crew_work,
				   &members[started]))
			break;
	}
	for (size_t i = 0; i < started; i++)
		pthread_join(members[i].worker.thread, NULL);
	free(members);
	if (!started && n)
		folder_stop_file(&lot->folder, "start a thread", BM_ENOMEM);
	return folder_interrupted() ? EXIT_INTERRUPTED : lot->folder.stop;
}

/* A terminal has one line that changes. A log gets a line for each tenth. */
void crew_advance(struct lot *lot, size_t steps)
{
	struct folder *f = &lot->folder;
	const size_t marks = f->draws ? 1000 : 10, per_row = CREW_STEPS * lot->e->n_sides;

	pthread_mutex_lock(&f->lock);
	f->done += steps;
	if (f->done * marks / f->n != (f->done - steps) * marks / f->n) {
		const double seconds =
			(double)(clock_monotonic_ns() - f->start_ns) / CLOCK_NS_PER_SEC;

		folder_clear_progress(f);
		fprintf(stderr, "%3zu %% of %zu pairs, %.0f s left%s", 100 * f->done / f->n,
			f->n / per_row, seconds * (double)(f->n - f->done) / (double)f->done,
			f->draws ? "" : "\n");
	}
	pthread_mutex_unlock(&f->lock);
}
