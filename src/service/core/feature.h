/*
 * A feature: one folder of src/service, with its RPCs and the hooks by which it takes part in the
 * life of the service and in the calls of others. features.c lists them.
 *
 * Code calls a feature by name. A hook exists only if several features implement it, or if its
 * caller is in an earlier area than the feature (deps.mk). Each hook lists who implements it. They
 * run in the order of features.c, and close in the reverse order. Every hook may be NULL.
 */
#ifndef SERVICE_CORE_FEATURE_H
#define SERVICE_CORE_FEATURE_H

#include "biomatch/v1/case_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "call.h"

struct claim;
struct history;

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

	/* In most features. close also follows an open that has failed; the writer still runs. */
	int (*open)(struct service *service);
	void (*close)(struct service *service);
	/* It may wait; the daemon is ready after it. In notices, policy, cases, standby. */
	void (*listening)(struct service *service);
	/*
	 * Every second. In standing, notices, admin, policy, register, cases, models, agreement,
	 * standby, cameras, travellers, revocations, certificates, feeds.
	 */
	void (*tick)(struct service *service);
	/* The daemon begins to stop. In notices, admin, cases, models, commissioning, standby. */
	void (*drain)(struct service *service);
	/*
	 * Any thread but the writer's: adds the feature's samples (watch/metrics/scrape.h). In
	 * decide, notices, evidence, admin, policy, strictness, log_upkeep, register, cases,
	 * agreement, commissioning, standby, cameras, travellers, roll, feeds.
	 */
	void (*write_metrics)(struct service *service, struct scrape *out);
	/*
	 * Adds whatever of the feature ends on a known date.
	 *   schedule_list_ends       matching/strictness
	 *   log_upkeep_list_ends     replication/log_upkeep
	 *   roll_list_ends           endpoints/roll
	 */
	void (*list_ends)(struct service *service, struct ends *list);
	/*
	 * Returns whether the daemon has a leader or a standby.
	 *   standby_has_peer         replication/standby
	 */
	bool (*has_peer)(const struct service *service);

	/*
	 * Any call that has passed prepare. Returns true if it ends the call in place of the RPC.
	 *   late_divert              enrolment/register
	 *   rehearsal_divert         endpoints/rehearsal
	 */
	bool (*call_diverted)(struct service_call *call);
	/*
	 * Any call: it begins again under another model, or is given up before its face stage.
	 *   attempts_return          matching/standing
	 */
	void (*call_undone)(struct service_call *call);
	/*
	 * Any call: its entry is about to be appended. error is 0 for a response.
	 *   standing_keep            matching/standing
	 *   prospect_note            cases
	 *   outage_add_to_entry      recovery/outage
	 */
	int (*call_enters)(struct service_call *call, struct db_txn *txn, int error);
	/*
	 * Any call: its response is about to be packed. A write may still fail, or run again.
	 *   next_respond             endpoints/next
	 */
	int (*call_responds)(struct service_call *call);
	/*
	 * Any call: its entry is on disk.
	 *   attempts_settle          matching/standing
	 *   fresh_settle             matching/decide
	 *   cameras_note_call        matching/cameras
	 */
	void (*call_settled)(struct service_call *call);
	/*
	 * Any call, on any thread: its answer is about to be sent. error is 0 for a response.
	 *   standing_end_call        matching/standing
	 *   camera_faults_count      matching/decide
	 *   late_note_answer         enrolment/register
	 *   sequel_note              cases
	 *   honest_note_call         matching/commissioning
	 *   travellers_note_call     endpoints/travellers
	 *   feeds_note_call          audit/feeds
	 */
	void (*call_ends)(struct service_call *call, int error);

	/*
	 * Finds which of its traveller's tries a call is, from 1.
	 *   next_number_try          endpoints/next
	 */
	int (*call_number_try)(const struct service_call *call, unsigned *out);
	/*
	 * A call refers somebody. The case keeps the call's admission, if it has one.
	 *   opening_refer            cases
	 */
	int (*call_refers)(struct service_call *call, const struct referral *referral);
	/*
	 * Adds the wanted cases that name a subject to a list.
	 *   cases_of_subject         cases
	 */
	int (*subject_cases)(struct service_call *call, struct db_txn *txn,
			     const struct gallery_target *subject,
			     bool (*wants)(const void *ctx, const Biomatch__V1__Case *message),
			     const void *ctx, struct history **list);
	/*
	 * A case has got its first finding, or another one, and that is on disk.
	 *   dead_ends_settle         matching/decide
	 *   honest_note_case         matching/commissioning
	 *   renewals_note_verdict    enrolment/renewals
	 */
	void (*case_decided)(struct service_call *call, const Biomatch__V1__Case *decided);
	/*
	 * Compare or VerifyDocument has decided.
	 *   matched_note             enrolment/admission
	 */
	int (*document_compared)(struct service_call *call, const struct probe *capture,
				 bool has_matched);
	/*
	 * A verification's entry is on disk.
	 *   populations_note         matching/strictness
	 *   renewals_note            enrolment/renewals
	 */
	void (*claim_settled)(struct service_call *call, const struct claim *claim);
	/*
	 * A verification's answer is sent. Under overload, snapshot is NULL.
	 *   rates_claim_answered     matching/rates
	 *   staging_offer_claim      enrolment/models
	 */
	void (*claim_answered)(struct service_call *call, struct gallery_snapshot *snapshot,
			       const struct claim *claim);
	/*
	 * A reference is stored in this transaction.
	 *   staging_put              enrolment/models
	 *   renewals_forget          enrolment/renewals
	 */
	int (*reference_stored)(struct service_call *call, struct db_txn *txn,
				const struct gallery_change *made, const char *encounter,
				const struct probe *probe);
	/*
	 * Adds what the feature has found in a month to a GetErrorRatesResponse.
	 *   findings_report          matching/cameras
	 *   travellers_report        endpoints/travellers
	 */
	int (*month_report)(struct service_call *call, struct db_txn *txn, const char *month,
			    ProtobufCMessage *report);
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
