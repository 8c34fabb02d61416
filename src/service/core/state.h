/*
 * What all calls of a service share.
 */
#ifndef SERVICE_CORE_STATE_H
#define SERVICE_CORE_STATE_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/batch/batch.h"
#include "policy/policy.h"
#include "service/service.h"
#include "store/audit/audit.h"
#include "store/writer/jobs.h"

struct rpc;

/* A policy with the calls that use it. */
struct policy_ref {
	struct policy *policy;
	uint64_t number; /* of the version that two persons approved; 0 for that of the file */
	atomic_uint refs;
	atomic_bool is_confirmed; /* its doubts raise no alert */
};

/* See packs.h. */
struct packs {
	_Atomic(const struct pack *) in_use;
	_Atomic int64_t tried_ms;      /* see packs_tried_ms */
	atomic_bool both_decide;       /* the second model, too */
	atomic_bool starts;            /* a worker of the second model */
	_Atomic int64_t rest_until_ns; /* after one that did not start */
};

struct service {
	struct service_options options;
	struct packs packs;
	struct batch_pool *prepare, *read, *face, *scan;
	struct batch_pool *share; /* searches for other nodes; NULL where there are none */

	pthread_mutex_t lock; /* policies, trust, open, watches, streams and what came on them */
	pthread_cond_t idle;
	struct policy_ref *policy;
	struct policy_ref *next_policy; /* NULL, or what replaces it at next_ms */
	int64_t next_ms;
	struct passive_trust *trust;
	unsigned open;
	struct watch *watches;
	struct service_call *streams; /* that take messages */
	bool draining;

	/* For calls that make others: service_open_call of service.c, which is above core. */
	int (*open_call)(struct service *service, const struct rpc *rpc,
			 const struct service_peer *peer, const struct service_sink *sink,
			 struct service_call **out);
	struct denial_limits *denial_limits;
	struct jobs *jobs; /* the writer's table */
	struct timers *timers;
	struct afterwork *afterwork;

	const struct feature *const *features;
	size_t n_features; /* that were opened */
	/* What each feature keeps. Only its own folder knows the type. */
	struct agreement *agreement;
	struct attempt_counts *attempts;
	struct cutting *cutting;           /* NULL unless a shared log is cut */
	struct audit_copies *audit_copies; /* NULL without a shared log */
	struct backup *backup;
	struct cameras *cameras;
	struct case_queue *case_queue;
	struct case_waits *case_waits;
	struct conversion *conversion;
	struct near_misses *near_misses;
	struct backlog *closing, *renewals, *camera_findings;
	struct liveness_scores *liveness_scores;
	struct face_counts *face_counts;
	struct certificates *certificates;
	struct feeder *feeder;
	struct feeds *feeds;
	struct groups *groups;
	struct late *late;
	struct ledger *ledger; /* NULL without a shared log */
	struct live_people *live_people;
	struct marking *marking;
	struct nodes *nodes;     /* NULL where no searches are shared */
	struct notices *notices; /* NULL without a shared log */
	struct pair *pair;
	struct policies *policies;
	struct populations *populations;
	struct rate_counts *rate_counts;
	struct recent *recent; /* captures */
	struct reflection *reflection;
	struct roll *roll;
	struct sign_in *sign_in; /* NULL without a provider */
	struct upright *upright;
	struct camera_faults *stale_endpoints, *unjudged_cameras, *faulty_cameras;
	struct travellers *travellers;
	struct staging *staging;         /* NULL where there is no second model */
	struct hurry *hurry;             /* a part of remeasure */
	struct remeasure *remeasure;     /* only its job uses it */
	_Atomic int64_t yielded_ns;      /* when the daemon last lost the lead; 0 for never */
	struct audit_receipt checkpoint; /* that the step under way has made */
	unsigned expired; /* encounters that the step under way has erased; the writer's thread */
};

/* Returns the policy in force, for policy_unref. */
struct policy_ref *service_ref_policy(struct service *service);
void policy_unref(struct policy_ref *ref);
/*
 * Under the lock: the next policy takes its place at its time. Returns the former one, to be let go
 * of without the lock; else NULL.
 */
struct policy_ref *service_turn_policy(struct service *service);

#endif
