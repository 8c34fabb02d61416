/*
 * Finds the cameras that need attention: those that have changed since their threshold was
 * accepted, and those that are dim among their neighbours.
 *
 * Thread: any.  Errors: BM_ENOMEM.  Owns: nothing.
 */
#ifndef SERVICE_COMMISSIONING_DRIFT_H
#define SERVICE_COMMISSIONING_DRIFT_H

#include "overview.h"

/* Sets `captures`, `refers_many` and the row's `drift`. threshold is the one in force. */
void drift_judge(struct overview_endpoint *one, const struct recent_captures *captures,
		 float threshold);
/* Sets `is_dim` in the rows of judged endpoints, which are ordered by name. */
int drift_find_dim(struct overview_endpoint *all, size_t n) BM_MUST_CHECK;

#endif
