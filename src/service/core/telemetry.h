/*
 * What is counted of every call when it ends.
 */
#ifndef SERVICE_CORE_TELEMETRY_H
#define SERVICE_CORE_TELEMETRY_H

#include "call.h"

/*
 * Alerts watch how these counters grow, and Prometheus sees no growth where a series first comes
 * with a count: so each begins at 0, for every reason and the classes of the policy in force.
 */
void telemetry_begin(struct service *service);
/*
 * Counts the decision, its reason and its band, whichever of them the response
 * has: fields of these names mean the same in every message.
 */
void telemetry_response(struct service_call *call, const ProtobufCMessage *response);
/* Counts how recognisable a face was, whatever follows. */
void telemetry_face(struct service_call *call, float recognisability);
/* Counts the call and its times; error is 0 or why it failed. */
void telemetry_end(struct service_call *call, enum grpc_status status, int error);

#endif
