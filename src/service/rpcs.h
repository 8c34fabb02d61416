/*
 * The table of RPCs.
 */
#ifndef SERVICE_RPCS_H
#define SERVICE_RPCS_H

#include "service/core/call.h"

/* Every RPC, each defined beside its handlers; NULL after the last. */
extern const struct rpc *const service_rpcs[];

#endif
