/*
 * Which calls are tries of a traveller, and what came of them.
 */
#ifndef SERVICE_TRAVELLERS_TRIES_H
#define SERVICE_TRAVELLERS_TRIES_H

#include "service/core/call.h"
#include "service/matching/standing/face_counts.h"
#include "traffic.h"
#include "transactions.h"

/* Returns NULL unless the request has chosen its answer. */
const Biomatch__V1__Rehearsal *tries_script(const struct service_call *call);
/* Reads whose try a call is, which is known before its answer. */
int tries_read_request(const struct service_call *call, struct traveller_try *out) BM_MUST_CHECK;

/* What a call says about a traveller. */
enum tries_news {
	TRIES_NOTHING,
	TRIES_TRY,
	TRIES_LANE_WORKS, /* a frame was read, so the latest failure of its spot has stopped nobody
			   */
};
/* Reads a call that ends with this error, or with 0. faces tells those apart who name nobody. */
enum tries_news tries_read(const struct service_call *call, int error, struct face_counts *faces,
			   struct traveller_try *out);
/* Reads what the alert needs to know of a try, after its transaction has taken it. */
struct traffic_try tries_read_visit(const struct service_call *call, int error,
				    const struct traveller_try *try,
				    const struct transaction_state *state);

#endif
