/* A verdict about an application holds when its photograph comes again. */
#ifndef SERVICE_DECIDE_APPLICATIONS_H
#define SERVICE_DECIDE_APPLICATIONS_H

#include "compare.h"

/*
 * After morph_judge. If officers have decided about this photograph and this face, their verdict
 * replaces the judgement, and *case_id gets their case. A photograph that they are
 * examining or have refused is referred with any other capture, too.
 */
int applications_recall(struct service_call *call, struct compare *compare,
			struct judgement *judged, char **case_id) BM_MUST_CHECK;
/* Sets *case_id if an officer has refused this face with this photograph. */
int applications_find_refusal(struct service_call *call, const struct compare *compare,
			      char **case_id) BM_MUST_CHECK;

#endif
