/*
 * Late arrivals: the Enrol requests with can_resend that a counter sends again after the traveller
 * has left. They get their first answer while nothing can be stored, and are bulk work otherwise.
 *
 * These functions are hooks of the feature (core/feature.h).
 */
#ifndef SERVICE_REGISTER_LATE_H
#define SERVICE_REGISTER_LATE_H

#include "service/core/call.h"

int late_open(struct service *service) BM_MUST_CHECK;
void late_tick(struct service *service);
void late_close(struct service *service);
/* Sets call->is_late and the priority. Returns true if it has ended the call. */
bool late_divert(struct service_call *call);
/* Remembers an answer with not_stored, and forgets it after any other answer. */
void late_note_answer(struct service_call *call, int error);

#endif
