/*
 * What every search that a caller asks for shares.
 */
#ifndef SERVICE_DECIDE_IDENTIFY_H
#define SERVICE_DECIDE_IDENTIFY_H

#include "search.h"

/* Checks a request's filter and gives it to the search; whom it names is noted for the audit log.
 */
int identify_prepare_filter(struct service_call *call, const Biomatch__V1__IdentifyFilter *from,
			    size_t n_galleries, struct search *search) BM_MUST_CHECK;
/* Refuses a search of whole galleries where the purpose allows none. */
int identify_check_expected(struct service_call *call, const struct search *search,
			    const char *field) BM_MUST_CHECK;
/* How many candidates are returned at most: as many as were asked for, 0 for the purpose's limit.
 */
int identify_prepare_max(struct service_call *call, uint32_t wanted,
			 struct search *search) BM_MUST_CHECK;

#endif
