/* The field lost_protections, which every answer about a second model has. */
#ifndef SERVICE_MODELS_LOST_H
#define SERVICE_MODELS_LOST_H

#include "service/core/call.h"

/*
 * Lists the protections that this node's staged pack loses against the call's pack. The list is
 * empty without a staged pack, and the call owns it. Errors: BM_ENOMEM.
 */
int lost_list(struct service_call *call, size_t *n, char ***texts) BM_MUST_CHECK;

#endif
