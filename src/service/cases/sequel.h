/*
 * What follows a gate's case and is no capture of it: the subject passes, or the gate sends a face
 * that no case could store. No decision waits for a shared log on that account. It leaves a note,
 * which this daemon's readers see at once, and which a job stores.
 */
#ifndef SERVICE_CASES_SEQUEL_H
#define SERVICE_CASES_SEQUEL_H

#include "cases.h"

#define SEQUEL_ENDPOINT_LEN 320

struct sequel {
	char case_id[CASE_ID_LEN + 1], endpoint[SEQUEL_ENDPOINT_LEN];
	int64_t ms;
	bool has_passed;
};

int sequel_open(struct service *service) BM_MUST_CHECK;
/* The hook call_ends. */
void sequel_note(struct service_call *call, int error);
/* Changes a case as its notes will. */
int sequel_show(const struct service *service, struct arena *arena,
		Biomatch__V1__Case *message) BM_MUST_CHECK;
extern const struct job closed_cases_job;

#endif
