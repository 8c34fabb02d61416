/*
 * This node's copies of the other nodes' audit logs, and how current each of them is.
 *
 * A pass lists the logs in the shared log, and copies what is new. A job makes one every second,
 * and so does a call that needs newer entries.
 *
 * Thread: any, but never the writer's, and not while the caller has a copy in use.
 */
#ifndef SERVICE_EVIDENCE_COPIES_H
#define SERVICE_EVIDENCE_COPIES_H

#include "service/core/state.h"
#include "store/audit/logs.h"

int copies_open(struct service *service, struct audit_copies **out) BM_MUST_CHECK;
void copies_close(struct audit_copies *copies);
extern const struct job copies_job;

/* The entries of all changes up to a position, and of all decisions before a monotonic time. */
struct copies_reach {
	uint64_t position;
	int64_t before_ns; /* COPIES_NEVER for no decision */
};
#define COPIES_NEVER INT64_MIN

/* Brings the copies up to `wanted`, as far as it can by the deadline. It awaits no silent node. */
void copies_await(struct audit_copies *copies, struct copies_reach wanted, int64_t deadline_ns);

/* Names this node, and then the others. The names live as long as the service. */
size_t copies_name_nodes(struct audit_copies *copies, char *out[AUDIT_MAX_LOGS]);

/* A node's log in the use of a call. */
struct copies_use {
	struct copy *copy; /* NULL for this node's own log */
	const char *node;
	struct db *db;     /* NULL if it cannot be read now */
	uint64_t id;       /* in the shared log */
	int64_t before_ns; /* it has all decisions before this time */
	bool is_current, is_retired;
};
/* Lists the logs in the order in which their nodes joined. Returns false if there may be more. */
bool copies_use(struct audit_copies *copies, struct copies_reach wanted,
		struct copies_use out[AUDIT_MAX_LOGS], size_t *n);
/* A copy in which the call has met damage is made anew, once. */
void copies_end_use(struct audit_copies *copies, const struct copies_use *use, bool is_damaged);

#endif
