/* The two hooks that find honest people: those who match, and those whom an officer clears. */
#ifndef SERVICE_COMMISSIONING_HONEST_H
#define SERVICE_COMMISSIONING_HONEST_H

#include "service/core/feature.h"

void honest_note_call(struct service_call *call, int error);
void honest_note_case(struct service_call *call, const Biomatch__V1__Case *decided);

#endif
