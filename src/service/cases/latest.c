#include "latest.h"

#include <stdio.h>

/* The findings that the index keeps. case_service.proto and the officer's guide state this. */
#define LATEST_MAX 10000

void latest_deinit(struct latest *latest)
{
	case_line_deinit(&latest->line);
	pthread_mutex_destroy(&latest->lock);
}

int64_t latest_ms_of(const Biomatch__V1__Case *message)
{
	if (!message->decided_at || !message->n_opinions)
		return case_ms(message->decided_at);
	return case_ms(message->opinions[message->n_opinions - 1]->given_at);
}

int latest_note(struct latest *latest, const Biomatch__V1__Case *message)
{
	struct case_line *line = &latest->line;
	struct case_place place = {.ms = latest_ms_of(message)};
	int error;

	if (!place.ms)
		return 0;
	snprintf(place.id, sizeof(place.id), "%s", message->case_id);
	pthread_mutex_lock(&latest->lock);
	error = case_line_put(line, &place);
	if (line->end - line->begin > LATEST_MAX)
		line->begin++;
	pthread_mutex_unlock(&latest->lock);
	return error;
}

void latest_refill(struct latest *latest)
{
	pthread_mutex_lock(&latest->lock);
	*latest->read_to = '\0';
	latest->is_filled = false;
	latest->refills++;
	pthread_mutex_unlock(&latest->lock);
}

/* A damaged case is left out, as in the queue. */
static int latest_read(struct latest *latest, const struct service *service, struct db_txn *txn,
		       const char *id)
{
	Biomatch__V1__Case *message;
	struct arena arena = {0};
	const int error =
		case_read(service, txn, &arena, id, &message) ?: latest_note(latest, message);

	arena_deinit(&arena);
	return error == BM_ECASE || error == BM_ECORRUPT ? txn->error : error;
}

/* Nobody reads the store under the lock. So two callers may read the same cases, which is safe. */
int latest_fill(struct latest *latest, const struct service *service, struct db_txn *txn,
		unsigned max, bool *is_filled)
{
	char id[CASE_ID_LEN + 1];
	unsigned refills;
	bool is_held;
	int error = 0;

	pthread_mutex_lock(&latest->lock);
	memcpy(id, latest->read_to, sizeof(id));
	*is_filled = latest->is_filled;
	refills = latest->refills;
	pthread_mutex_unlock(&latest->lock);
	for (unsigned n = 0; !error && !*is_filled && n < max; n++) {
		*is_filled = !case_next(txn, CASES_DECIDED, id, &is_held);
		error = *is_filled ? txn->error : latest_read(latest, service, txn, id);
	}
	pthread_mutex_lock(&latest->lock);
	if (!error && refills == latest->refills) {
		latest->is_filled |= *is_filled;
		if (strcmp(id, latest->read_to) > 0)
			memcpy(latest->read_to, id, sizeof(id));
	}
	pthread_mutex_unlock(&latest->lock);
	return error;
}

bool latest_before(struct latest *latest, struct case_place *place)
{
	const struct case_line *line = &latest->line;
	size_t at;
	bool found;

	pthread_mutex_lock(&latest->lock);
	at = case_line_after(line, place) - (case_line_find(line, place) != NULL);
	found = at > line->begin;
	if (found)
		*place = line->places[at - 1];
	pthread_mutex_unlock(&latest->lock);
	return found;
}
