#include "backlog.h"

#include <stdlib.h>

#define BACKLOG_MAX 256

struct backlog {
	size_t note_size;
	size_t n_written;     /* by the batch under way; the writer's thread */
	pthread_mutex_t lock; /* n, and the notes behind those */
	size_t n;
	_Alignas(max_align_t) uint8_t notes[];
};

struct backlog *backlog_new(size_t note_size)
{
	struct backlog *backlog = calloc(1, sizeof(*backlog) + BACKLOG_MAX * note_size);

	if (!backlog)
		return NULL;
	backlog->note_size = note_size;
	pthread_mutex_init(&backlog->lock, NULL);
	return backlog;
}

void backlog_free(struct backlog *backlog)
{
	if (!backlog)
		return;
	bytes_wipe(backlog->notes, backlog->n * backlog->note_size);
	pthread_mutex_destroy(&backlog->lock);
	free(backlog);
}

bool backlog_add(struct backlog *backlog, const void *note)
{
	bool fits;

	pthread_mutex_lock(&backlog->lock);
	fits = backlog->n < BACKLOG_MAX;
	if (fits)
		memcpy(backlog->notes + backlog->n++ * backlog->note_size, note,
		       backlog->note_size);
	pthread_mutex_unlock(&backlog->lock);
	return fits;
}

size_t backlog_count(struct backlog *backlog)
{
	size_t n;

	pthread_mutex_lock(&backlog->lock);
	n = backlog->n;
	pthread_mutex_unlock(&backlog->lock);
	return n;
}

bool backlog_has(struct backlog *backlog, bool (*fits)(const void *ctx, const void *note),
		 const void *ctx)
{
	bool found = false;

	pthread_mutex_lock(&backlog->lock);
	for (size_t i = 0; !found && i < backlog->n; i++)
		found = fits(ctx, backlog->notes + i * backlog->note_size);
	pthread_mutex_unlock(&backlog->lock);
	return found;
}

static void backlog_remove(struct backlog *backlog, size_t first, size_t n)
{
	const size_t size = backlog->note_size;
	uint8_t *gap = backlog->notes + first * size;

	pthread_mutex_lock(&backlog->lock);
	backlog->n -= n;
	memmove(gap, gap + n * size, (backlog->n - first) * size);
	bytes_wipe(backlog->notes + backlog->n * size, n * size);
	pthread_mutex_unlock(&backlog->lock);
}

int backlog_write(struct backlog *backlog, struct job_step *step,
		  int (*write)(struct service *service, struct db_txn *txn, const void *note))
{
	int error = 0;

	backlog->n_written = backlog_count(backlog);
	for (size_t i = 0; !error && i < backlog->n_written; i++) {
		error = write(step->ctx, step->txn, backlog->notes + i * backlog->note_size);
		if (error == BM_ECORRUPT)
			backlog_remove(backlog, i, 1);
	}
	return error;
}

void backlog_written(struct backlog *backlog, int error)
{
	backlog_remove(backlog, 0, error ? 0 : backlog->n_written);
	backlog->n_written = 0;
}
