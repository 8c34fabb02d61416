#include "closing.h"

#include "base/clock.h"
#include "cases.h"
#include "service/core/backlog.h"
#include "store/db/db.h"

#define CASE_MEMORY ((size_t)1 << 20)

int closing_open(struct service *service)
{
	service->closing = backlog_new(CASE_ID_LEN + 1);
	return service->closing ? 0 : BM_ENOMEM;
}

/* A match answers only the doubt of a poor picture, and only if no officer has looked. */
static bool closing_is_due(const Biomatch__V1__Case *message)
{
	return case_is_of_gate(message) && case_reason_row(message->reason).gravity <= CASE_POOR &&
	       !message->n_opinions && case_state(message, clock_wall_ms()) == CASE_STATE(OPEN);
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
	while (!error && case_next_naming(&txn, owner, CASES_WAITING, id)) {
		Biomatch__V1__Case *message;
		struct arena arena;

		arena_init(&arena, CASE_MEMORY);
		error = case_read(call->service, &txn, &arena, id, &message);
		/* Where many are noted already, the case stays open. */
		if (!error && closing_is_due(message) &&
		    !strcmp(message->endpoint, call->client.uri))
			backlog_add(call->service->closing, id);
		arena_deinit(&arena);
	}
	db_abort(&txn);
}

int closing_close(struct service *service, struct db_txn *txn, const void *id)
{
	const int64_t now_ms = clock_wall_ms();
	Google__Protobuf__Timestamp now = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__Case *message;
	struct arena arena;
	int error;

	wire_set_time(&now, now_ms);
	arena_init(&arena, CASE_MEMORY);
	error = case_read(service, txn, &arena, id, &message);
	/* An officer may have claimed it, a graver capture may have joined it, or it is erased. */
	if (!error && closing_is_due(message)) {
		message->closed_at = &now;
		error = case_write(service, txn, &arena, message);
		if (!error)
			error = case_leave_entry(service, txn, message, "closing");
	}
	arena_deinit(&arena);
	return error == BM_ECASE ? 0 : error;
}
