/*
 * Failed attempts, which the nodes count together: what fails here is added to the log, and what
 * others have added is reported to the service. No call waits for that.
 */
#include "base/clock.h"
#include "log_thread.h"

void writer_listen_attempts(struct writer *writer, writer_counted *counted, void *ctx)
{
	pthread_mutex_lock(&writer->listener_lock);
	writer->counted = counted;
	writer->counter = ctx;
	pthread_mutex_unlock(&writer->listener_lock);
}

static struct sharedlog_attempts *counts_find(struct counts *counts, const uint8_t *name)
{
	for (size_t i = 0; i < counts->n; i++) {
		if (!memcmp(counts->list[i].name, name, KEYS_PSEUDONYM_LEN))
			return &counts->list[i];
	}
	return NULL;
}

static void counts_add(struct log_thread *sharing, const uint8_t name[KEYS_PSEUDONYM_LEN],
		       int64_t ends_ms, bool matched, size_t room)
{
	struct sharedlog_attempts *found;
	struct counts *waiting;

	pthread_mutex_lock(&sharing->lock);
	waiting = &sharing->waiting_counts;
	found = counts_find(waiting, name);
	if (!found && waiting->n < room) {
		found = &waiting->list[waiting->n++];
		*found = (struct sharedlog_attempts){0};
		memcpy(found->name, name, KEYS_PSEUDONYM_LEN);
	}
	if (found) {
		if (!found->n)
			found->ends_ms = ends_ms;
		found->from_zero |= matched;
		found->n = matched ? 0 : found->n + 1;
	}
	pthread_mutex_unlock(&sharing->lock);
}

void writer_share_attempt(struct writer *writer, const uint8_t name[KEYS_PSEUDONYM_LEN],
			  int64_t ends_ms, bool matched)
{
	if (!writer->sharing)
		return;
	counts_add(writer->sharing, name, ends_ms, matched, COUNTS_MAX);
	log_thread_wake(writer->sharing);
}

void writer_share_name(struct writer *writer, const uint8_t name[KEYS_PSEUDONYM_LEN],
		       int64_t ends_ms)
{
	if (writer->sharing)
		counts_add(writer->sharing, name, ends_ms, false, COUNTS_MAX / 4);
}

bool log_thread_has_counts(struct log_thread *sharing)
{
	bool has;

	pthread_mutex_lock(&sharing->lock);
	has = sharing->waiting_counts.n || sharing->sent_counts.n;
	pthread_mutex_unlock(&sharing->lock);
	return has;
}

void log_thread_add_counts(struct log_thread *sharing)
{
	struct counts *sent = &sharing->sent_counts;

	/* Those of a commit that may have failed are sent again: a count may be too high. */
	if (!sent->n) {
		pthread_mutex_lock(&sharing->lock);
		*sent = sharing->waiting_counts;
		sharing->waiting_counts.n = 0;
		pthread_mutex_unlock(&sharing->lock);
	}
	for (size_t i = 0; i < sent->n; i++)
		sharedlog_add_attempts(sharing->log, &sent->list[i]);
}

static void counts_apply(struct counts *counts, struct sharedlog_attempts *total)
{
	const struct sharedlog_attempts *more = counts_find(counts, total->name);

	if (more)
		total->n = (more->from_zero ? 0 : total->n) + more->n;
}

void log_thread_tell_counts(struct log_thread *sharing)
{
	struct writer *writer = sharing->writer;
	struct sharedlog_attempts total;

	pthread_mutex_lock(&writer->listener_lock);
	for (size_t i = 0; writer->counted && sharedlog_attempts(sharing->log, i, &total); i++) {
		/* What the log does not have yet counts, too. */
		counts_apply(&sharing->sent_counts, &total);
		pthread_mutex_lock(&sharing->lock);
		counts_apply(&sharing->waiting_counts, &total);
		pthread_mutex_unlock(&sharing->lock);
		writer->counted(writer->counter, total.name, total.n, total.ends_ms);
	}
	if (writer->counted)
		sharedlog_note_attempts(sharing->log);
	pthread_mutex_unlock(&writer->listener_lock);
}
