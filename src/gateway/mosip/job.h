/*
 * One request of MOSIP's ABIS interface on its way through the gateway.
 *
 * A function that can refuse returns a failure reason of the interface; 0 while all is well.
 *
 * Thread: one at a time.
 * Owns: its texts are in the JSON document, all released by job_free.
 */
#ifndef GATEWAY_MOSIP_JOB_H
#define GATEWAY_MOSIP_JOB_H

#include "broker.h"

/* MOSIP's failure reasons, which it names by their numbers. */
enum failure {
	FAILURE_NONE = 0,
	FAILURE_INTERNAL = 1,
	FAILURE_ABORTED = 2,
	FAILURE_UNEXPECTED = 3,
	FAILURE_STRUCTURE = 4,
	FAILURE_NO_REFERENCE_ID = 5,
	FAILURE_NO_REQUEST_ID = 6,
	FAILURE_FETCH = 7,
	FAILURE_NO_URL = 8,
	FAILURE_NO_TIME = 9,
	FAILURE_EXISTS = 10,
	FAILURE_NO_DATA = 11,
	FAILURE_UNKNOWN = 12,
	FAILURE_VERSION = 13,
	FAILURE_ID = 14,
	FAILURE_TIME = 15,
	FAILURE_CBEFF = 16,
	FAILURE_EXPIRED = 17,
	FAILURE_QUALITY = 18,
	FAILURES
};

enum job_kind {
	JOB_INSERT,
	JOB_IDENTIFY,
	JOB_DELETE,
	JOB_PING,
	JOB_PENDING,
	JOB_COUNT,
	JOB_KINDS, /* also of a request that names none */
};

struct job {
	struct broker_message message; /* first: the broker's */
	struct job *next;
	bool is_running;
	int64_t began_ns;

	json_t *request;
	enum job_kind kind;
	const char *id; /* as sent; NULL where it is missing, as those that follow */
	const char *request_id;
	const char *reference_id, *reference_url; /* "" where they are missing */

	json_t *result; /* what the answer has beside its head; or NULL */
};

/* Reads the text of a request; it refuses what the interface does not allow. */
enum failure job_read(struct job *job, struct bytes text) BM_MUST_CHECK;
/* Writes the answer. BM_ENOMEM. */
int job_write_answer(struct job *job, enum failure failure) BM_MUST_CHECK;
/* "insert" for mosip.abis.insert; "none" for JOB_KINDS. */
const char *job_kind_name(enum job_kind kind);
void job_free(struct job *job);

#endif
