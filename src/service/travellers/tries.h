/*
 * Which calls are tries of a traveller, and what came of them.
 */
#ifndef SERVICE_TRAVELLERS_TRIES_H
#define SERVICE_TRAVELLERS_TRIES_H

#include "service/core/call.h"
#include "traffic.h"
#include "transactions.h"

/* Returns NULL unless the request has chosen its answer. */
const Biomatch__V1__Rehearsal *tries_script(const struct service_call *call);
/* Reads whose try a call is, which is known before its answer. */
int tries_read_request(const struct service_call *call, struct traveller_try *out) BM_MUST_CHECK;
/* Reads a call that ends with this error, or with 0. Returns false if it is not a try. */
bool tries_read(const struct service_call *call, int error, struct traveller_try *out);
/*
 * Reads the same call for the traffic. try is NULL if it was none. Returns false if
 * the call says nothing about a traveller.
 */
bool tries_read_traffic(const struct service_call *call, int error, const struct traveller_try *try,
			const struct transaction_state *state, struct traffic_try *out);

#endif
