/*
 * Three events change a gate's case without adding a capture: the subject passes, another traveller
 * uses the gate, or the gate sends a face that could not be stored. The decision must not wait for
 * a shared log, so it leaves a note in memory. This daemon's readers see the note at once, and a
 * job stores it.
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
/* Applies the notes that are not stored yet to a case that was just read. */
int sequel_show(const struct service *service, struct arena *arena,
		Biomatch__V1__Case *message) BM_MUST_CHECK;
extern const struct job closed_cases_job;

#endif
