#include "closing.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "cases.h"
#include "store/db/db.h"

#define CASE_MEMORY ((size_t)1 << 20)
#define CLOSING_MAX 256

/* Cases to close, by id. Under the service's lock. */
struct closing {
	char ids[CLOSING_MAX][CASE_ID_LEN + 1];
	size_t n, n_applied; /* applied: by the batch under way */
};

int closing_open(struct service *service)
{
	service->closing = calloc(1, sizeof(*service->closing));
	return service->closing ? 0 : BM_ENOMEM;
}

void closing_free(struct service *service)
{
	free(service->closing);
}

/* Opened by a verification at the endpoint, and no officer is looking at it. */
static bool closing_concerns(const Biomatch__V1__Case *message, const char *endpoint)
{
	return !message->n_candidates && !strcmp(message->endpoint, endpoint) &&
	       case_state(message, clock_wall_ms()) == BIOMATCH__V1__CASE_STATE__CASE_STATE_OPEN;
}

/* Where many are noted already, the case stays open. */
static void closing_add(struct service *service, const char *id)
{
	struct closing *closing = service->closing;

	pthread_mutex_lock(&service->lock);
	if (closing->n < CLOSING_MAX)
		snprintf(closing->ids[closing->n++], sizeof(closing->ids[0]), "%s", id);
	pthread_mutex_unlock(&service->lock);
}

void closing_note(struct service_call *call, const struct claim *claim)
{
	const struct gallery_store *store = call->service->options.store;
	const struct call_request *request = &call->request;
	uint8_t owner[REQUESTS_OWNER_LEN];
	char id[CASE_ID_LEN + 1] = "";
	struct db_txn txn;
	int error;

	if (!claim_matched(claim) || db_begin_read(call->service->options.db, &txn))
		return;
	error = gallery_owner(store, &txn, request->galleries[0], request->subject, owner);
	while (!error && case_next_of(&txn, owner, id)) {
		Biomatch__V1__Case *message;
		struct arena arena;

		arena_init(&arena, CASE_MEMORY);
		error = case_read(call->service, &txn, &arena, id, &message);
		if (!error && closing_concerns(message, call->client.uri))
			closing_add(call->service, id);
		arena_deinit(&arena);
	}
	db_abort(&txn);
}

bool closing_is_wanted(struct service *service)
{
	bool wanted;

	pthread_mutex_lock(&service->lock);
	wanted = service->closing->n;
	pthread_mutex_unlock(&service->lock);
	return wanted;
}

static int closing_close(struct service *service, struct db_txn *txn, const char *id,
			 int64_t now_ms)
{
	Google__Protobuf__Timestamp now = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__Case *message;
	struct arena arena;
	int error;

	wire_set_time(&now, now_ms);
	arena_init(&arena, CASE_MEMORY);
	error = case_read(service, txn, &arena, id, &message);
	/* An officer may have claimed it, or it is erased. */
	if (!error && case_state(message, now_ms) == BIOMATCH__V1__CASE_STATE__CASE_STATE_OPEN) {
		message->closed_at = &now;
		error = case_write(service, txn, &arena, message);
		if (!error)
			error = case_leave_entry(service, txn, message, "closing", now_ms);
	}
	arena_deinit(&arena);
	return error == BM_ECASE ? 0 : error;
}

/* What is noted meanwhile is behind these. */
int closing_apply(struct service *service, struct db_txn *txn, int64_t now_ms)
{
	struct closing *closing = service->closing;
	char id[CASE_ID_LEN + 1];
	int error = 0;

	pthread_mutex_lock(&service->lock);
	closing->n_applied = closing->n;
	pthread_mutex_unlock(&service->lock);
	for (size_t i = 0; !error && i < closing->n_applied; i++) {
		pthread_mutex_lock(&service->lock);
		strcpy(id, closing->ids[i]);
		pthread_mutex_unlock(&service->lock);
		error = closing_close(service, txn, id, now_ms);
	}
	return error;
}

void closing_done(struct service *service)
{
	struct closing *closing = service->closing;

	pthread_mutex_lock(&service->lock);
	closing->n -= closing->n_applied;
	memmove(closing->ids, closing->ids + closing->n_applied,
		closing->n * sizeof(closing->ids[0]));
	closing->n_applied = 0;
	pthread_mutex_unlock(&service->lock);
}
