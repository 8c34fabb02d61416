#include "offer.h"

#include <sys/param.h>

#include "base/clock.h"
#include "service/core/times.h"

static void offer_name_end(const Biomatch__V1__Case *message, char out[ITEM_NAME_LEN])
{
	const int64_t end_ms = case_ms(message->opened_at) + OFFER_END_MS,
		      kept_ms = case_id_ms(message->case_id);

	items_name_timed(OFFER_END_PREFIX, MIN(end_ms, kept_ms), message->case_id, out);
}

int offer_withhold(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	char name[ITEM_NAME_LEN];

	message->retrying = true;
	offer_name_end(message, name);
	return gallery_owner(call->service->options.store, txn, message->gallery,
			     message->subject_id, owner)
		       ?: items_put(call->service, txn, name, owner, 1,
				    bytes_of_text(message->case_id));
}

/* The time for the verdict begins now, so retakes neither shorten it nor jump the queue. */
int offer_make(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message)
{
	const int64_t now_ms = clock_wall_ms(), kept_ms = case_id_ms(message->case_id);
	const int64_t by_ms = now_ms + case_ms(message->decide_by) - case_ms(message->opened_at);
	char name[ITEM_NAME_LEN];

	if (!message->retrying)
		return 0;
	message->retrying = false;
	message->offered_at = time_to_wire(call, now_ms);
	if (now_ms < case_ms(message->decide_by))
		message->decide_by = time_to_wire(call, MIN(by_ms, kept_ms));
	if (!message->offered_at || !message->decide_by)
		return BM_ENOMEM;
	offer_name_end(message, name);
	return items_remove(call->service, txn, name);
}

bool offer_is_asked(const struct service_call *call, const Biomatch__V1__Case *message)
{
	return message->retrying && case_waits(case_state(message, clock_wall_ms())) &&
	       !strcmp(message->endpoint, call->client.uri);
}

static int offer_apply(struct service_call *call, struct db_txn *txn,
		       const struct outcome_change *change)
{
	Biomatch__V1__Case *message;
	const int error =
		case_read(call->service, txn, &call->arena, call->request.case_id, &message);

	(void)change;
	if (error || !offer_is_asked(call, message))
		return error;
	return offer_make(call, txn, message)
		       ?: case_write(call->service, txn, &call->arena, message);
}

const struct outcome_change offer_change = {.apply = offer_apply};
