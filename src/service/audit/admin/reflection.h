/*
 * The standard gRPC server reflection, over the descriptor set in wire.
 */
#ifndef SERVICE_ADMIN_REFLECTION_H
#define SERVICE_ADMIN_REFLECTION_H

#include "service/core/call.h"

/* Unpacks the descriptor set; freed by reflection_close. */
int reflection_open(struct reflection **out) BM_MUST_CHECK;
void reflection_close(struct reflection *reflection);

#endif
