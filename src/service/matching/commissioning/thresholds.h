/*
 * The accepted thresholds in the store. Each is a CameraGroup.
 *
 *   liveness/NETWORKS-endpoint/DIGEST   one endpoint's; without `accepted` once it is withdrawn
 *   liveness/NETWORKS/DIGEST            a whole group's under one purpose, from an earlier version
 *
 * NETWORKS is the pack's liveness_id, so other networks or another cut never find a threshold. No
 * name depends on the store's key. A group's threshold applies to endpoints that have no item.
 *
 * Thread: any; thresholds_apply on the writer's.  Errors: those of items.h.  Owns: nothing.
 */
#ifndef SERVICE_COMMISSIONING_THRESHOLDS_H
#define SERVICE_COMMISSIONING_THRESHOLDS_H

#include "biomatch/v1/liveness_service.pb-c.h"
#include "service/core/call.h"
#include "service/core/items.h"

/* The prefix of the endpoints' items, as a format for NETWORKS. */
#define THRESHOLDS_OF_ENDPOINTS "liveness/%s-endpoint/"

struct group_threshold {
	struct group_threshold *next;
	const Biomatch__V1__CameraGroup *stored;
};

/* A reader. Its results are in the arena. */
struct thresholds {
	struct service *service;
	const struct policy *policy;
	const struct pack *pack;
	struct arena *arena;
	struct group_threshold *groups; /* set by thresholds_load_groups */
};

struct thresholds thresholds_of_call(struct service_call *call);
/* Appends the digest of a text to the prefix in `name`. */
int thresholds_end_name(const char *text, char name[ITEM_NAME_LEN]) BM_MUST_CHECK;

/* Reads an endpoint's own item. *out is NULL if it has none. */
int thresholds_read(const struct thresholds *from, struct db_txn *txn, const char *endpoint,
		    const Biomatch__V1__CameraGroup **out) BM_MUST_CHECK;
/* Loads the groups' thresholds, except damaged ones. */
int thresholds_load_groups(struct thresholds *from, struct db_txn *txn) BM_MUST_CHECK;
/* Returns the loaded group's threshold that applies to these cameras, or NULL. */
const Biomatch__V1__CameraGroup *thresholds_inherit(const struct thresholds *from,
						    const char *purpose, const char *cameras);
/* Replaces *threshold by the accepted one of the calling endpoint, if it has one. */
int thresholds_find(struct service_call *call, const char *cameras, float *threshold) BM_MUST_CHECK;

/*
 * Makes the change that an audit entry "liveness" describes. Its reasons are "accepted" or
 * "withdrawn", the cameras, and the endpoint unless it is about a group. referred may be NULL.
 */
int thresholds_apply(const struct service *service, struct db_txn *txn,
		     const Biomatch__V1__AuditEntry *entry,
		     Biomatch__V1__MeasuredShare *referred) BM_MUST_CHECK;

#endif
