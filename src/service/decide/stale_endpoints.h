/*
 * The endpoints whose captures have lately not been fresh, for the alert that names them. If there
 * are more than SERVICE_STALE_ENDPOINTS_MAX, the latest are kept.
 *
 * Thread: any.  Errors: BM_ENOMEM.
 */
#ifndef SERVICE_DECIDE_STALE_ENDPOINTS_H
#define SERVICE_DECIDE_STALE_ENDPOINTS_H

#include "service/core/state.h"

int stale_endpoints_open(struct stale_endpoints **out) BM_MUST_CHECK;
void stale_endpoints_close(struct stale_endpoints *all);
/* Counts a capture. cause is static. Returns true if the endpoint was not listed for that cause. */
bool stale_endpoints_add(struct stale_endpoints *all, const char *name, const char *cause,
			 int64_t now_ns);
size_t stale_endpoints_list(struct stale_endpoints *all, int64_t now_ns,
			    struct service_stale_endpoint out[SERVICE_STALE_ENDPOINTS_MAX]);

#endif
