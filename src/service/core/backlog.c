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

static size_t backlog_count(struct backlog *backlog)
{
	size_t n;

	pthread_mutex_lock(&backlog->lock);
	n = backlog->n;
	pthread_mutex_unlock(&backlog->lock);
	return n;
}

bool backlog_is_due(struct backlog *backlog)
{
	return backlog_count(backlog);
}

int backlog_write(struct backlog *backlog, struct service *service, struct db_txn *txn,
		  int (*write)(struct service *service, struct db_txn *txn, const void *note))
{
	int error = 0;

	backlog->n_written = backlog_count(backlog);
	for (size_t i = 0; !error && i < backlog->n_written; i++)
		error = write(service, txn, backlog->notes + i * backlog->note_size);
	return error;
}

void backlog_settled(struct backlog *backlog)
{
	const size_t size = backlog->note_size, written = backlog->n_written * size;

	pthread_mutex_lock(&backlog->lock);
	backlog->n -= backlog->n_written;
	memmove(backlog->notes, backlog->notes + written, backlog->n * size);
	bytes_wipe(backlog->notes + backlog->n * size, written);
	backlog->n_written = 0;
	pthread_mutex_unlock(&backlog->lock);
}
