/*
 * Does what a request asks for, by calls of the service.
 *
 * Thread: one for each struct worker.
 */
#ifndef GATEWAY_MOSIP_WORK_H
#define GATEWAY_MOSIP_WORK_H

#include "job.h"
#include "share.h"

/* No failure of the interface: the service is away, and the gateway stops. */
#define WORK_LEFT FAILURES

struct worker {
	const struct mosip_options *options;
	struct biomatch_client *client;
	struct share *share;
	int stop; /* can be read once the gateway stops */
	struct arena arena;
};

int worker_open(const struct mosip_options *options, const struct share_access *access, int stop,
		struct worker *out) BM_MUST_CHECK;
void worker_close(struct worker *worker);

/*
 * Sets the job's result. A service that is away, or too busy, is asked until it answers: a request
 * waits, it does not fail.
 */
enum failure work_run(struct worker *worker, struct job *job) BM_MUST_CHECK;

#endif
