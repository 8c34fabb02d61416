/*
 * Adds up the endpoints of an overview by purpose and cameras, for the answers and the metrics.
 *
 * Thread: any.  Errors: BM_ENOMEM.  Owns: nothing; all is in the overview's arena.
 */
#ifndef SERVICE_COMMISSIONING_SUMMARY_H
#define SERVICE_COMMISSIONING_SUMMARY_H

#include "overview.h"

struct summary {
	struct summary *next;
	Biomatch__V1__CameraGroup row; /* without `learnt` and `changed` */
	/* These count its endpoints. */
	unsigned all, changed, referring_more, referring_fewer;
};

/* Makes a list of *n lines, ordered by purpose and cameras. */
int summary_make(const struct overview *overview, struct summary **first, size_t *n) BM_MUST_CHECK;

#endif
