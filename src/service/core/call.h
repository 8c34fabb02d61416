/*
 * A call inside the service, and the route that it follows.
 *
 * One thread at a time owns a call. It passes the stages that its RPC names, in the order of
 * struct rpc, and every call ends in call_end (ending.h), whatever came of it.
 */
#ifndef SERVICE_CORE_CALL_H
#define SERVICE_CORE_CALL_H

#include "base/version.h"
#include "biomatch/arena.h"
#include "biomatch/v1/officer_service.pb-c.h"
#include "input.h"
#include "net/wire/wire.h"
#include "rpc.h"
#include "state.h"
#include "store/audit/audit.h"
#include "timers.h"

/* The caller: fixed when the transport opens the call. */
struct call_client {
	struct service_sink sink;
	char *uri, *traceparent;
	char *person, *title;       /* from a personal certificate; else NULL */
	char *staff_id;             /* the same; "" if it has none */
	char *serial;               /* of the certificate; "" if it is not known */
	const char *impersonal;     /* static: why the certificate is not personal; or NULL */
	char version[VERSION_SIZE]; /* see struct service_peer */
	int64_t opened_ns, deadline_ns;
	size_t json_limit;   /* see struct service_peer */
	const char *charset; /* see there, too */
};

/* The most galleries that one request may name. */
#define CALL_MAX_GALLERIES 16

/* The request, and what the audit log keeps of it. The strings are the message's. */
struct call_request {
	uint8_t *body; /* as it came; of a write until its end */
	size_t body_len;
	ProtobufCMessage *message;
	const char *purpose; /* NULL until policy is asked */
	const char *galleries[CALL_MAX_GALLERIES];
	size_t n_galleries;
	const char *subject, *encounter; /* NULL for none */
	const char *written_subject;     /* subject_id before the gallery's rule (ids.h); or NULL */
	struct wire_error bad_id;        /* an id that breaks that rule, until policy was asked */
	const char *const *subjects;     /* that a search is narrowed to */
	size_t n_subjects;
	const char *expected_list;      /* NULL for none */
	const char *case_id;            /* NULL for none */
	Biomatch__V1__Officer *officer; /* who acts (officer.h); NULL for nobody */
	struct bytes input;             /* beside the probes: the log keeps its hash */
	struct probe *probes;           /* in the order of the request */
};

/* What has come on a stream of questions; under the service's lock. */
struct call_questions {
	struct question *first, **last;
	unsigned n;
	size_t bytes;
	bool busy;   /* a thread answers them */
	bool unread; /* the client has not received the last answer yet */
	bool ended;  /* no more will come */
	int error;   /* that the stream ends with */
};

/* Of a stream whose requests are served side by side (subcalls.h); under the service's lock. */
struct call_subcalls {
	unsigned holds;
	bool stopped;
	int error; /* that it ends with */
};

/* What the call takes of its attempts; see attempts.h. */
struct attempts {
	struct attempt *list;
	size_t n;
	uint32_t wait_ms;  /* until there is another attempt; 0 where there was one */
	uint64_t face;     /* the ticket of the attempt by the live face; 0 for none */
	uint64_t search;   /* the same for the search by that face */
	bool face_returns; /* that attempt does not count */
	enum policy_operation counted_as; /* of an Enrol that compares; else 0 */
	const uint8_t *request;           /* its digest (standing/same_request.h), or NULL */
	bool is_counted;                  /* the same request has used an attempt before */
	bool is_in_case;                  /* a case shows the same request already */
};

struct call_times {
	int64_t queue_ns, match_ns;
	int64_t submitted_ns, commit_ns; /* into the writer's queue; from there to the disk */
	uint32_t decode_us, detect_us, align_us, embed_us, quality_us, liveness_us;
};

struct service_call {
	struct batch_item item;
	struct writer_job job;
	struct writer_wait wait; /* for what the caller has seen of another node */
	struct timer pause;      /* of a write that waits for a measurement */
	unsigned pauses;
	struct service *service;
	const struct rpc *rpc;
	unsigned stage;     /* route.c's */
	atomic_uint owners; /* the service and the transport */
	bool handed_on;     /* the transport's thread only: no longer its to end */
	/* The service's list of streams that take messages, until the end; else at is NULL. */
	struct service_call *next, **at;

	struct call_client client;
	struct writer_contact contact; /* when the call began */
	bool stays_local;              /* its RPC changes galleries, but this call does not */
	bool is_late;                  /* its traveller has left (register/late.h) */
	struct policy_ref *policy;
	const struct policy_purpose *purpose; /* once policy allows it */
	struct call_request request;
	struct arena arena;
	void *state; /* the RPC's own, rpc->state_size bytes */
	bool needs_worker;
	struct search *search;
	struct admission *admission; /* of a call that writes a face; else NULL */
	bool uses_stored_faces;      /* although its RPC does not show that (awaited.h) */
	struct attempts attempts;
	/* Once the second model decides: its worker, in the face stage, or NULL. */
	struct faceworker *second;
	const struct pack *pack;    /* of the model in use when it began */
	const struct pack *decider; /* of the model that has decided; NULL before */
	struct rate_sample *sample; /* of a verification, for the error rates */

	/*
	 * Runs on a face thread between the decision and the writer; may be NULL. It is left out if
	 * no worker is free in time, and the decision stands. matching/decide/kept.c sets it.
	 */
	void (*draw)(struct service_call *call, struct faceworker *worker);
	/*
	 * Runs after the answer (afterwork.h); may be NULL. Under overload, has_time is false and
	 * it must not read the store. matching/decide/verify.c sets it.
	 */
	void (*afterwork)(struct service_call *call, bool has_time);

	struct call_questions questions;
	struct call_subcalls subcalls;
	struct service_call *stream; /* whose request this call serves; else NULL */
	struct outcome outcome;
	struct wire_error error; /* why it fails */
	int denied;              /* what policy said; 0 where it allowed */
	bool counted;            /* the denial, with others of the endpoint: no entry of its own */
	bool recorded;           /* its entry is on disk, or cannot be written */
	bool has_caught_up;      /* it has begun again, at the head of the shared log */
	Biomatch__V1__AuditEntry *entry;
	uint8_t *reply; /* the response, packed */
	size_t reply_len;
	bool has_only_reply_left; /* a prepare thread sends it, even if the call is dropped */
	struct call_times times;
};

/*
 * Returns the request of a call of that method, or NULL if none is unpacked. A call of another
 * method ends the process, so code that serves several RPCs compares rpc->request first.
 */
#define CALL_REQUEST(call, method) WIRE_AS_MUTABLE(WIRE_REQUEST_##method, (call)->request.message)

/* The pack by which a call decides. */
static inline const struct pack *call_pack(const struct service_call *call)
{
	return call->decider ? call->decider : call->pack;
}

/* Unpacks the body into the request's message, and makes the RPC's state. */
int call_unpack(struct service_call *call) BM_MUST_CHECK;

/* Puts the call into a pool's queue: it is that thread's then. */
int call_submit(struct service_call *call, struct batch_pool *pool) BM_MUST_CHECK;

/* Notes what is wrong beyond the code's own text; returns the code. Static or arena strings. */
int call_fail(struct service_call *call, int code, const char *field, const char *detail);
/* The same with a printf format. */
int call_failf(struct service_call *call, int code, const char *field, const char *format, ...)
	__attribute__((format(printf, 4, 5)));
/* The same for a write that is referred to a case. The id must live as long as the call. */
int call_fail_case(struct service_call *call, int code, const char *case_id);
/* The same if that case is decided. */
int call_fail_refused(struct service_call *call, int code, const char *case_id);
/* The same with the faults of a policy. It shortens the message to those that fit an error. */
int call_fail_policy(struct service_call *call, int code, const char *field, char *message);

/* A zeroed, initialised message in the call's arena; NULL when memory is out. */
void *call_message(struct service_call *call, const ProtobufCMessageDescriptor *type);
/* Zeroed memory of the call. */
void *call_alloc(struct service_call *call, size_t size);
/* Seals a message under the store's key, in the call's memory, for what the context names. */
int call_seal(struct service_call *call, const char *context, const ProtobufCMessage *message,
	      ProtobufCBinaryData *out) BM_MUST_CHECK;
/* The reverse. Errors but BM_ENOMEM: no daemon of this store has sealed it so. */
int call_unseal(struct service_call *call, const char *context, ProtobufCBinaryData from,
		const ProtobufCMessageDescriptor *type, ProtobufCMessage **out) BM_MUST_CHECK;

/* A field of a message by its name, in the message's memory; NULL where it has none. */
void *call_field(const ProtobufCMessage *message, const char *field);
/* A text field of the request by its name; NULL where the message has none. */
const char *call_text(const struct service_call *call, const char *field);
/* Checks a text field: min to max bytes. */
int call_check_text(struct service_call *call, const char *field, const char *text, size_t min,
		    size_t max);
/* Checks the request id and marks the write as repeatable under it. "" gets a random one. */
int call_check_request_id(struct service_call *call, const char *request_id);
/*
 * Asks policy, and notes who asked for what: once for each gallery that the request names, with
 * NULL where it names none.
 */
int call_allow(struct service_call *call, const char *purpose, const char *gallery);
/* The same for a call that names a subject, whom its entry names where it is denied, too. */
int call_allow_subject(struct service_call *call, const char *purpose, const char *gallery,
		       const char *subject);
/* Counts and logs that policy does not allow the call; returns `error`, its reason. */
int call_deny(struct service_call *call, int error);

/* Whether this daemon may answer from its galleries: one that is behind others may not. */
int call_may_read(struct service_call *call);
/* Whether it may change them: a standby may not. */
int call_may_change(struct service_call *call);

/* True once the caller has gone. */
bool call_given_up(struct service_call *call);
/* For loops that poll: true when the caller has gone or the deadline has passed. */
bool call_should_stop(void *ctx);

/* Wipes and frees a request's body or a packed reply. */
void call_wipe(uint8_t **data, size_t len);
/* Lets go of the call for the service or the transport; the second one frees it. */
void call_unref(struct service_call *call);
/* Frees the resources of an answered call, and wipes its secrets. */
void call_release(struct service_call *call);

#endif
