/* The service's refusals, in words for a door's administrator. Thread: any. */
#ifndef CLI_LANE_REFUSAL_H
#define CLI_LANE_REFUSAL_H

#include "biomatch/v1/lane_service.pb-c.h"

#define REFUSAL_MAX 200

/* Both write the reason's name, and then its meaning. */
void refusal_of_reason(Biomatch__V1__Reason reason, char out[REFUSAL_MAX]);
void refusal_of_passage(const Biomatch__V1__Passage *answer, char out[REFUSAL_MAX]);

#endif
