/*
 * One OSIA request on its way through the gateway: what is asked, and what will be answered.
 *
 * A function that can refuse returns an HTTP status: 0 while all is well, otherwise the status of
 * the answer, whose reason and text are then in the request.
 *
 * Thread: one at a time; a request moves from the server's thread to one of the pool.
 * Owns: texts and messages are in the arena; the JSON values are released by ask_free.
 */
#ifndef GATEWAY_OSIA_ASK_H
#define GATEWAY_OSIA_ASK_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/batch/batch.h"
#include "base/bytes.h"
#include "biomatch/arena.h"
#include "biomatch/client.h"
#include "options.h"

struct ask;
struct http_request;
struct tasks;

/*
 * What an operation has: a body, and errors that OSIA declares beside 400, 403 and 500. Those that
 * it does not declare are answered as 400.
 */
enum operation_traits {
	OPERATION_BODY = 1,
	OPERATION_UNKNOWN = 2,
	OPERATION_CONFLICT = 4,
	OPERATION_BODY_OPTIONAL = 8,
};

/* An operation of OSIA's interface. */
struct operation {
	const char *name; /* its operationId */
	const char *method;
	const char *path;  /* "{personId}" stands for a value */
	const char *scope; /* that a token needs */
	int (*run)(struct ask *ask);
	unsigned traits;
};

/* Values of the path, then parameters of the query; "" where there is none. */
struct ask_values {
	const char *person_id, *target_id, *encounter_id, *gallery_id, *task_id;
	const char *transaction_id, *callback, *priority, *status, *max_candidates, *biometric_type,
		*offset, *limit;
};

struct ask {
	struct batch_item item; /* first: the pool's */
	const struct operation *operation;
	const struct osia_options *options;
	struct tasks *tasks;       /* NULL without callbacks */
	struct http_request *http; /* NULL once it is answered: then the callback waits */
	const char *task_id;       /* of the callback */
	int64_t began_ns;
	struct ask_values values;
	const char *path; /* without the query */
	uint64_t owner;   /* of the token */
	bool wants_csv;
	json_t *body; /* NULL for an operation without one */

	/* While it runs. */
	struct biomatch_client *client;
	struct arena arena;

	struct arena texts; /* of the path and the values */

	/* The answer. */
	json_t *result;       /* or NULL */
	char *csv;            /* in place of it, from malloc; or NULL */
	const char *referred; /* why a verification decides nothing, or a warning; or NULL */
	const char *reason;   /* of a refusal, stable */
	const char *message;  /* of a refusal, for people */
	const char *case_id;  /* in which officers decide; NULL or "" for none */
	bool is_waiting;      /* the refused write waits for the verdict in that case */
	unsigned retry_after; /* seconds */
};

struct ask *ask_new(void);
void ask_free(struct ask *ask);

/* Sets reason and text, which are kept by reference, and returns the status. */
static inline int ask_refuse(struct ask *ask, int status, const char *reason, const char *message)
{
	ask->reason = reason;
	ask->message = message;
	return status;
}

static inline int ask_invalid(struct ask *ask, const char *message)
{
	return ask_refuse(ask, 400, bm_error_reason(BM_EINVAL), message);
}

/* 500 for want of memory. */
static inline int ask_no_memory(struct ask *ask)
{
	ask->retry_after = 1;
	return ask_refuse(ask, 500, bm_error_reason(BM_ENOMEM), bm_error_text(BM_ENOMEM));
}

/* A result that jansson made, or NULL for want of memory. Returns 200. */
int ask_answer(struct ask *ask, json_t *result);
/* Reads a part of a URL, percent-encoded, into the request's texts. */
int ask_decode(struct ask *ask, const char *part, size_t len, const char **out);
/* Reads the parameters of a query, or NULL. */
int ask_read_query(struct ask *ask, const char *query);
/* Reads a JSON document of a bounded number of values. */
int ask_read_body(struct ask *ask, struct bytes body, const char *charset);
/* Memory of the arena, or NULL. */
void *ask_alloc(struct ask *ask, size_t size);
/* Refuses an object with `encryption`, or with `integrity` unless data.other is "ignore". */
int ask_check_protection(struct ask *ask, const json_t *object);

#endif
