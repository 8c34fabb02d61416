/*
 * A feature: one folder of src/service, with its RPCs and the hooks by which it takes part in the
 * life of the service and in the calls of others. features.c lists them; nothing else names one.
 *
 * Every hook may be NULL. Hooks are called in the order of that list, close in the reverse order.
 */
#ifndef SERVICE_CORE_FEATURE_H
#define SERVICE_CORE_FEATURE_H

#include "biomatch/v1/case_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "call.h"

struct claim;
struct history;
struct neighbourhoods;
struct strictness;
struct terms;

/* A decision that an officer may have to look at. */
struct referral {
	enum policy_case kind;
	int reason;                                 /* BM_E*; 0 for a duplicate */
	const struct probe *probe;                  /* NULL for a face that is stored */
	Biomatch__V1__Candidate *const *candidates; /* of a duplicate, or who fits better */
	size_t n_candidates;
	char **case_id; /* in the response */
	/* Who is to get a further face, or has applied; NULL for the subject of the request. */
	const char *gallery, *subject;
	const struct probe *photograph; /* that an applicant has brought; NULL for none */
	const char *gallery_on_file;    /* if only another gallery has the subject; else NULL */
};

struct feature {
	const struct rpc *const *rpcs; /* NULL after the last */
	const struct job *const *jobs; /* the same, or NULL; their context is the service */

	/* The service's life. close also follows an open that has failed; the writer still runs. */
	int (*open)(struct service *service);
	void (*listening)(struct service *service); /* may wait; the daemon is ready after it */
	void (*tick)(struct service *service);
	void (*stat)(struct service *service, struct service_stat *out);
	bool (*has_peer)(const struct service *service); /* it has a leader or a standby */
	void (*drain)(struct service *service);
	void (*close)(struct service *service);

	/* Any call that has passed prepare. Returns true if it ends the call in place of the RPC.
	 */
	bool (*call_diverted)(struct service_call *call);
	/* Any call: it begins again under another model, or is given up before its face stage. */
	void (*call_undone)(struct service_call *call);
	/* Any call: its entry is about to be appended. error is 0 for a response. */
	int (*call_enters)(struct service_call *call, struct db_txn *txn, int error);
	/* Any call: its response is about to be packed. A write may still fail, or run again. */
	int (*call_responds)(struct service_call *call);
	/* Any call: its entry is on disk. */
	void (*call_settled)(struct service_call *call);
	/* Any call, on any thread: its answer is about to be sent. error is 0 for a response. */
	void (*call_ends)(struct service_call *call, int error);
	/* Finds which of its traveller's tries a call is, from 1. */
	int (*call_number_try)(const struct service_call *call, unsigned *out);
	/* It refers somebody. The case keeps the call's admission, if it has one. */
	int (*call_refers)(struct service_call *call, const struct referral *referral);
	/* Adds the wanted cases that name a subject to a list. */
	int (*subject_cases)(struct service_call *call, struct db_txn *txn,
			     const struct gallery_target *subject,
			     bool (*wants)(const void *ctx, const Biomatch__V1__Case *message),
			     const void *ctx, struct history **list);
	/* A case has got its first finding, or another one, and that is on disk. */
	void (*case_decided)(struct service_call *call, const Biomatch__V1__Case *decided);
	/* Compare or VerifyDocument has decided. */
	int (*document_compared)(struct service_call *call, const struct probe *capture,
				 bool has_matched);

	/*
	 * Hooks of a verification, in order: its entry is on
	 * disk, its answer is sent. Under overload the last hook gets no snapshot.
	 */
	void (*claim_settled)(struct service_call *call, const struct claim *claim);
	void (*claim_answered)(struct service_call *call, struct gallery_snapshot *snapshot,
			       const struct claim *claim);

	/* A reference: it is stored in this transaction. */
	int (*reference_stored)(struct service_call *call, struct db_txn *txn,
				const struct gallery_change *made, const char *encounter,
				const struct probe *probe);
	/* Adds what the feature has found in a month to a GetErrorRatesResponse. */
	int (*month_report)(struct service_call *call, struct db_txn *txn, const char *month,
			    ProtobufCMessage *report);
	/* Adds whatever of the feature ends on a known date. */
	void (*list_ends)(struct service *service, struct ends *list);
};

#define FEATURE_JOBS(...) ((const struct job *const[]){__VA_ARGS__, NULL})

/* Calls a hook of every feature that has it. */
#define FEATURES_CALL(service, hook, ...)                                                          \
	do {                                                                                       \
		for (size_t at_ = 0; at_ < (service)->n_features; at_++) {                         \
			if ((service)->features[at_]->hook)                                        \
				(service)->features[at_]->hook(__VA_ARGS__);                       \
		}                                                                                  \
	} while (0)

/* The same until one returns an error, or true. That is the result; else 0. */
#define FEATURES_ASK(service, hook, ...)                                                           \
	({                                                                                         \
		int result_ = 0;                                                                   \
		for (size_t at_ = 0; !result_ && at_ < (service)->n_features; at_++) {             \
			if ((service)->features[at_]->hook)                                        \
				result_ = (service)->features[at_]->hook(__VA_ARGS__);             \
		}                                                                                  \
		result_;                                                                           \
	})

#endif
