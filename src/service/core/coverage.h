/*
 * Says which daemons' calls an answer may lack, in data and in words.
 */
#ifndef SERVICE_CORE_COVERAGE_H
#define SERVICE_CORE_COVERAGE_H

#include "call.h"
#include "store/sharedlog/sharedlog.h"

struct coverage {
	const char *missing[SHAREDLOG_MAX_NODES]; /* the names of nodes */
	size_t n_missing;
	bool has_unknown; /* a daemon without a known name may have answered calls */
	bool has_lost;    /* records were lost with a disk, or are damaged */
	bool lacks_ids;   /* some of the person's other ids were not searched */
	int64_t until_ms; /* the other nodes' calls are covered until then; 0 for all of them */
};

/* Sets has_unknown if this daemon is or was one of a pair. */
int coverage_add_pair(const struct service *service, struct db_txn *txn,
		      struct coverage *coverage) BM_MUST_CHECK;
/* Returns the message in the call's memory, or NULL in *out if the answer lacks nothing. */
int coverage_to_wire(struct service_call *call, const struct coverage *coverage,
		     Biomatch__V1__Coverage **out) BM_MUST_CHECK;

#endif
