/*
 * An RPC as data: what it accepts, and a function for each stage that its calls pass.
 */
#ifndef SERVICE_CORE_RPC_H
#define SERVICE_CORE_RPC_H

#include "net/wire/typed.h"
#include "outcome.h"
#include "policy/policy.h"
#include "service/service.h"

struct search;

/* Who may call an RPC. */
enum rpc_access {
	ACCESS_POLICY,    /* whom policy lets; prepare asks it */
	ACCESS_ALL,       /* every endpoint: health */
	ACCESS_REFLECTION /* every endpoint, where the configuration offers reflection */
};

/* Whether a person acts in an RPC. Its request then has a field `session` (officer.h). */
enum rpc_officer {
	OFFICER_NONE,
	OFFICER_NOTED,  /* only recorded; never for a call that approves, exports or erases */
	OFFICER_NEEDED, /* the purpose may require an authenticated person */
};

/* What a streaming RPC does once the stages are passed. Its calls stay until they are ended. */
struct rpc_stream {
	bool only_waits; /* for news: its connection may be closed as idle */
	/* Begins to serve the call, on the thread of the last stage; 0, or why it ends at once. */
	int (*open)(struct service_call *call);
	/* The transport's thread: the caller has received all that was sent. May be NULL. */
	void (*sent)(struct service_call *call);
	/* The transport's thread: the caller has gone. Whoever serves the call ends it. */
	void (*cancel)(struct service_call *call);
	/*
	 * For a stream of requests that are served side by side. The transport's thread: one takes
	 * the bytes of a message, the other ends the stream with 0 or BM_E*, as does any thread
	 * when the service drains. The call itself passes no stage, and has its state from the
	 * start. See subcalls.h.
	 */
	void (*take)(struct service_call *call, uint8_t *data, size_t len);
	void (*end)(struct service_call *call, int error);
	/* For a stream of questions: answers one of them, on a prepare thread (questions.h). */
	int (*answer)(struct service_call *call, struct outcome *outcome);
};

/* An RPC: what it accepts, and the route of its calls. */
struct rpc {
	const char *path;
	enum rpc_access access;
	enum policy_operation operation; /* that policy is asked for; one of the first 32 */
	bool serves_archive;             /* the operation archive allows it, too, for old entries */
	enum rpc_officer officer;
	const ProtobufCMessageDescriptor *request;
	size_t state_size; /* of call->state */

	/*
	 * The stages, in their order; those that are NULL are left out. Each returns 0 or
	 * BM_E*, which ends the call.
	 */

	/* A prepare thread: checks the request, which was unpacked there, and asks policy. */
	int (*prepare)(struct service_call *call);
	/* A read thread: answers from the store, or looks whether a change makes sense. */
	int (*read)(struct service_call *call, struct outcome *outcome);
	/* Returns the pool for a read that waits for another server. It runs route_read. */
	struct batch_pool *(*read_pool)(const struct service *service);
	/*
	 * Makes templates of the probes: a face thread, with its worker, where one of them is a
	 * picture (needs_worker), else a read thread, without.
	 */
	int (*face)(struct service_call *call, struct faceworker *worker);
	/*
	 * A scan thread: searches galleries for all calls that wait for the same ones; errors has
	 * a place for each. Left out for a call that searches nothing (search is NULL).
	 */
	void (*scan)(struct service *service, struct service_call *const *calls, size_t n,
		     int *errors);
	/* Whether two searches can share a pass. NULL where each has its own. */
	bool (*scan_alike)(const struct search *a, const struct search *b);
	/*
	 * The search is for another node: it has threads of its own, as those of others may be
	 * waiting for that node.
	 */
	bool for_node;
	/* The thread of the stage before: makes the outcome of what was found. */
	int (*decide)(struct service_call *call, struct outcome *outcome);
	/* The writer, in its transaction: changes the store and makes the outcome. */
	int (*apply)(struct service_call *call, struct db_txn *txn, struct outcome *outcome);
	/* It changes galleries: where daemons share a log, it is written there. */
	bool shared;
	/*
	 * The writer, in the same transaction: appends the outcome to the audit log, and gives the
	 * response its receipt. Without it a call leaves an entry only where it is denied.
	 */
	bool audit;
	/* The writer, after the commit: does what would show the decision before that. */
	void (*settle)(struct service_call *call);
	/* The writer, after that: hands the call to a thread that ends it later; 0, or why it
	 * fails. */
	int (*defer)(struct service_call *call);

	/* For a stream: what follows instead of the one response. */
	const struct rpc_stream *stream;
};

/* Begins the initialiser of a struct rpc. */
#define RPC_OF(service, method) .path = WIRE_PATH(service, method), .request = WIRE_REQUEST(method)

/* Returns the operation under which a purpose would make the call. The purpose may be NULL. */
static inline enum policy_operation rpc_operation(const struct rpc *rpc,
						  const struct policy_purpose *purpose)
{
	return rpc->serves_archive && purpose && policy_has_operation(purpose, POLICY_ARCHIVE) &&
			       !policy_has_operation(purpose, rpc->operation)
		       ? POLICY_ARCHIVE
		       : rpc->operation;
}

#endif
