/*
 * The RPCs: a table of paths, and a call that moves from thread to thread by
 * pointer. The transport is whoever opens calls; in the daemon that is net, in
 * the loopback tests the test.
 *
 * Thread: call_open, _message, _half_close and _cancel from one thread per call;
 * the sink's functions are called from any thread.
 * Owns: a call has two owners. The service lets go of it by calling
 * sink->finish, exactly once for every call opened; the transport by
 * service_call_release, after which it makes no further call on it.
 */
#ifndef SERVICE_SERVICE_H
#define SERVICE_SERVICE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/batch/batch.h"
#include "base/bytes.h"
#include "biomatch/error.h"
#include "face/worker/faceworker.h"
#include "policy/policy.h"

struct crls;
struct db;
struct gallery_info;
struct gallery_snapshot;
struct gallery_store;
struct keys;
struct metrics;
struct pack;
struct passive_trust;
struct policy_review;
struct writer;

struct service;
struct service_call;

/* What was read again, and whether it was taken; else why not. */
struct service_reloaded {
	const char *part;
	bool taken;
	char message[POLICY_MESSAGE_LEN];
	char *review;        /* lines about its doubts and changes, or NULL */
	char *needs_restart; /* a line for each option that waits for a restart, or NULL */
};
#define SERVICE_RELOADED_MAX 8

struct service_reload {
	const char *sender, *serial; /* the caller's endpoint and certificate */
	bool forces;                 /* the policy may lock the caller out */
	bool confirms;               /* doubtful changes are meant */
	bool is_dry_run;
	bool (*stop)(void *stop_ctx);
	void *stop_ctx;
	struct arena *arena; /* for the reviews */
};

struct sharedlog;

/* The other daemons that hold the same galleries, and help with searches (docs/machines.md). */
struct service_cluster {
	struct sharedlog *log; /* borrowed; NULL without a shared log */
	const char
		*nodes; /* their addresses, and maybe this one's: "host:port,host:port"; or NULL */
	const char *node; /* this one's name */
	const char *certificate, *private_key,
		*ca;         /* PEM files: this one's, and who signs theirs */
	uint64_t share_from; /* references of a gallery that is shared */
	uint32_t keep_ms;    /* older changes may be cut off the log; 0 for none */
};

/* The daemon whose changes this one follows (docs/machines.md). */
struct service_leader {
	const char *target;      /* "host:port"; NULL for none, and then the rest, too */
	const char *server_name; /* in its certificate; NULL for target's host */
	const char *certificate, *private_key,
		*ca;         /* PEM files: this one's, and who signs the leader's */
	const char *purpose; /* under which it is asked */
};

/* The OpenID provider with which officers sign in (docs/operate.md#add-officers). */
struct service_provider {
	const char *issuer; /* NULL for none */
	const char *client_id, *scope, *name_claim, *rank_claim;
	const char *id_claim;           /* NULL for none */
	const char *client_secret, *ca; /* files; NULL for none */
	uint32_t session_ms;
};

struct service_options {
	struct db *db;
	struct gallery_store *store;
	struct writer *writer;
	const struct keys *keys;
	const struct pack *pack;
	struct policy *policy;       /* becomes the service's */
	bool two_persons;            /* decide about later versions of it, which the store has */
	struct passive_trust *trust; /* becomes the service's; NULL for none */
	struct crls *crls;           /* the revocation lists of the endpoints; NULL for none */
	struct metrics *metrics;
	struct faceworker_options worker;
	const struct pack *staged; /* of a second model, with workers of its own; NULL for none */
	struct faceworker_options staged_worker;
	unsigned staged_threads;
	unsigned face_threads, read_threads, scan_threads;
	size_t queue;     /* calls waiting in each pool */
	uint32_t wait_ms; /* the longest that one with a person may be expected to wait there */
	uint32_t checkpoint_ms; /* from one signed entry of the audit log to the next */
	uint32_t
		final_ms; /* from an erasure until nothing opens it in the shared log; 0 for none */
	bool reflection;
	struct service_cluster cluster;
	struct service_leader leader;
	struct service_provider provider;
	const char *version;
	/*
	 * Has everything read again by whoever may, and waits until that is done or nobody
	 * waits any more (BM_ECANCELLED); from any thread.
	 */
	int (*reload)(void *ctx, const struct service_reload *wish,
		      struct service_reloaded out[SERVICE_RELOADED_MAX], size_t *n);
	void *reload_ctx;
};

/* How answers go back. */
struct service_sink {
	void *ctx;
	/* One reply message; data is malloc'ed and becomes the sink's. */
	void (*send)(void *ctx, uint8_t *data, size_t len);
	/* The end; details is a packed google.rpc.Status or empty, borrowed. */
	void (*finish)(void *ctx, enum grpc_status status, const char *message,
		       struct bytes details);
	/* True once the caller has gone. */
	bool (*cancelled)(void *ctx);
};

/* Facts of a call, copied by open. */
struct service_peer {
	const char *uri;
	const char *person, *title, *serial; /* from a personal certificate; else person is NULL */
	const char *staff_id;                /* from the same; may be NULL */
	const char *impersonal;              /* static: why it is not personal; or NULL */
	const char *traceparent;
	const char *version; /* of a caller that is built on our C client; else "" or NULL */
	int64_t deadline_ns; /* monotonic, CLOCK_FOREVER for none */
	uint64_t at_least;   /* a position that the caller has seen: it reads nothing older */
	bool is_unary;       /* the caller's protocol has no streams */
	/* If not 0, the messages are JSON, and a request may have this many bytes as protobuf. */
	size_t json_limit;
	const char *charset; /* of that JSON, from unicode_find_charset */
};

/*
 * Checks the provider's files, without calling it. Returns BM_ECONF, with the cause and the next
 * step.
 */
int service_check_provider(const struct service_provider *provider,
			   char message[256]) BM_MUST_CHECK;
int service_open(const struct service_options *options, struct service **out) BM_MUST_CHECK;
/* Health reports NOT_SERVING from here on, also to its streams, which end. */
void service_drain(struct service *service);
/*
 * Looks at what health depends on and tells the watchers of a change, and has
 * the audit log signed when that is due; every second, from one thread.
 */
void service_tick(struct service *service);
/*
 * Waits for the calls that are open and ends the pools. The transport's threads must have
 * ended: no call is opened, cancelled or sent a message meanwhile.
 */
void service_close(struct service *service);

/*
 * Whether the name in a certificate is one that the policy's deployment may have. Who has another
 * is to be turned away before it calls.
 */
bool service_admits(struct service *service, const char *uri);

/* Takes a new policy for calls opened from here on. Not where two persons decide about it. */
void service_set_policy(struct service *service, struct policy *policy);
/* Reviews a policy with the galleries of a store, which may be NULL (policy/review.h). */
int service_review_under(struct gallery_store *store, const struct policy *policy,
			 const struct policy *former, struct policy_review *out) BM_MUST_CHECK;
/* Reviews the change from the policy in force to `next`. With NULL, it reviews that policy alone.
 */
int service_review_policy(struct service *service, const struct policy *next,
			  struct policy_review *out) BM_MUST_CHECK;
/* The doubts of the policy in force raise no alert once they are confirmed. This is not stored. */
void service_confirm_policy(struct service *service);
bool service_policy_is_confirmed(struct service *service);
/*
 * Where they do: takes the version that the store has in force, before there are calls; later ones
 * are taken at their time. On failure message says what is wrong with it, or is empty.
 */
int service_load_policy(struct service *service, char message[POLICY_MESSAGE_LEN]) BM_MUST_CHECK;

/*
 * The pack of the model in use: options.pack, or options.staged once that has taken its place. It
 * lives as long as the options'. Any thread.
 */
const struct pack *service_pack(struct service *service);

/* What the policy in force names. */
struct service_policy {
	char version[64], deployment[64];
	bool refused; /* a later version is approved, and cannot be used here */
};
void service_policy(struct service *service, struct service_policy *out);

/* Takes other CSCA certificates and lists for documents checked from here on. */
void service_set_trust(struct service *service, struct passive_trust *trust);
/* What is in use now; the caller closes it. NULL for none. */
struct passive_trust *service_trust(struct service *service);

/* The daemon accepts calls now. Returns once it knows its role, within seconds (docs/machines.md).
 */
void service_listening(struct service *service);

/* What readiness depends on. */
struct service_stat {
	bool draining, faces_work, writes_work;
	/* How late each pool's slowest thread is, and the one that feeds standbys; see pulse.h. */
	uint32_t prepare_late_ms, read_late_ms, face_late_ms, scan_late_ms, changes_late_ms;
};
void service_stat(struct service *service, struct service_stat *out);
/* Adds the metrics of the pools and of all features. It may take some seconds under overload. */
struct scrape;
void service_write_metrics(struct service *service, struct scrape *out);
/* Adds what the features know to the list of all that ends (watch/alerts/ends.h). */
struct ends;
void service_list_ends(struct service *service, struct ends *list);

/* A gallery's maximum number of references, under the strictest purpose. */
struct service_limit {
	char purpose[65]; /* "" if no purpose has such a limit */
	uint64_t references;
	double used; /* the gallery's share of them; 0 without a purpose */
};
/* Above this share, the alert BiomatchGalleryOutgrows fires. */
#define SERVICE_LIMIT_NEAR 0.8
struct service_limits {
	struct service_limit designed;   /* gallery_size */
	struct service_limit calibrated; /* searches fail beyond it, and no measurement can help */
	struct service_limit enforced;   /* the same, if enrolments are refused at it */
};
/* Finds a gallery's limits. This needs no running service. */
int service_limits_under(const struct policy *policy, const struct pack *pack,
			 const struct gallery_store *store, struct gallery_snapshot *snapshot,
			 const struct gallery_info *gallery,
			 struct service_limits *out) BM_MUST_CHECK;

/* BM_EUNIMPL when the path is no RPC, BM_ENOMEM. */
int service_call_open(struct service *service, const char *path, const struct service_peer *peer,
		      const struct service_sink *sink, struct service_call **out) BM_MUST_CHECK;
/* Whether the call only waits for news, so that its connection is as good as idle. */
bool service_call_only_waits(const struct service_call *call);
/* The position that the answer of a call carries: it shows nothing later. Any thread. */
uint64_t service_position(const struct service *service);
/* Returns why clients should prefer another daemon, as static text; or NULL. Any thread. */
const char *service_last_resort(const struct service *service);
/* Whether more than one message may come, for as long as the caller likes. */
bool service_call_takes_messages(const struct service_call *call);
/* One request message; data is malloc'ed and becomes the service's. */
void service_call_message(struct service_call *call, uint8_t *data, size_t len);
void service_call_half_close(struct service_call *call);
/* The caller has received all that was sent; a stream continues then. */
void service_call_sent(struct service_call *call);
/* The caller has gone; the sink's finish is still called. */
void service_call_cancel(struct service_call *call);
/* The transport's last touch; may come before or after the sink's finish. */
void service_call_release(struct service_call *call);

#endif
