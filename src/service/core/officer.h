/*
 * Officers: persons who decide, as the endpoint states them.
 */
#ifndef SERVICE_CORE_OFFICER_H
#define SERVICE_CORE_OFFICER_H

#include "call.h"

/* Checks the name and notes it for the audit log. */
int officer_take(struct service_call *call, const char *officer) BM_MUST_CHECK;
/* However the names are written: what counts are their letters and digits. */
bool officer_is_same(const char *a, const char *b);

#endif
