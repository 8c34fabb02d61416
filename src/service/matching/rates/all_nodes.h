/* The monthly counts of a whole cluster: this node's own, and those that the others have posted. */
#ifndef SERVICE_RATES_ALL_NODES_H
#define SERVICE_RATES_ALL_NODES_H

#include "ledger.h"
#include "service/core/coverage.h"

struct all_nodes {
	Biomatch__V1__GetErrorRatesResponse others; /* only its counts, travellers and nodes */
	struct coverage coverage;
};

/* The read stage of GetErrorRates, in notices_pool. The coverage notes what cannot be read. */
int all_nodes_read(struct service_call *call, struct all_nodes *out) BM_MUST_CHECK;
/* Adds the others' counts to this node's, so that each kind has one message. */
int all_nodes_add(struct service_call *call, const struct all_nodes *all,
		  Biomatch__V1__GetErrorRatesResponse *out) BM_MUST_CHECK;
/* Adds up the series of each kind, so that the answer has one message for it. */
int all_nodes_join_series(struct service_call *call,
			  Biomatch__V1__GetErrorRatesResponse *out) BM_MUST_CHECK;

#endif
