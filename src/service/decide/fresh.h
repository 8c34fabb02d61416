/*
 * Stored pictures are no captures, if the purpose has fresh_captures:
 * docs/pictures.md#fresh-captures. Under other purposes these functions find nothing.
 */
#ifndef SERVICE_DECIDE_FRESH_H
#define SERVICE_DECIDE_FRESH_H

#include "probe.h"

/*
 * After each probe of a call was looked at. The call's capture gets the finding BM_ENOTFRESH, in
 * place of any other, if it was sent before, or is a copy of the other probe or of the named
 * subject's references.
 */
int fresh_check(struct service_call *call, const struct probe *probe) BM_MUST_CHECK;
/* The same for the references of a subject whom a search has found. Opens a snapshot. */
int fresh_check_subject(struct service_call *call, struct probe *capture, const char *gallery,
			const char *subject) BM_MUST_CHECK;
/* After the commit: a capture that has succeeded is used up. */
void fresh_settle(struct service_call *call);

/* For streams, which judge their frames themselves. pixels is that of a report. */
enum fresh_cause fresh_remember(const struct service_call *call, uint64_t pixels);
/* BM_ENOTFRESH if a template of the call's pack is a copy of a reference. Opens a snapshot. */
int fresh_check_reference(struct service_call *call, const char *gallery, const char *subject,
			  const float *embedding) BM_MUST_CHECK;
/* Counts, logs and alerts. camera is "" for an endpoint's only one. Any thread. */
void fresh_report(const struct service_call *call, const char *camera, enum fresh_cause cause);

#endif
