/* The portrait of a rehearsal: a real JPEG of 35 by 45 millimetres, which is all grey. */
#ifndef SERVICE_REHEARSAL_BLANK_H
#define SERVICE_REHEARSAL_BLANK_H

#include "biomatch/v1/analysis_service.pb-c.h"
#include "service/core/call.h"

/* Returns NULL when memory is out. */
Biomatch__V1__Portrait *blank_make_portrait(struct service_call *call);

#endif
