/*
 * What every search that a caller asks for shares.
 */
#ifndef SERVICE_DECIDE_IDENTIFY_H
#define SERVICE_DECIDE_IDENTIFY_H

#include "search.h"

/* Checks a request's filter; the subjects that it names are noted for the audit log. */
int identify_prepare_filter(struct service_call *call, const Biomatch__V1__IdentifyFilter *from,
			    struct gallery_filter *filter) BM_MUST_CHECK;
/* How many candidates are returned at most: as many as were asked for, 0 for the purpose's limit.
 */
int identify_prepare_max(struct service_call *call, uint32_t wanted,
			 struct search *search) BM_MUST_CHECK;

#endif
