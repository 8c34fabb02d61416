/*
 * How many captures a traveller has had, so that an endpoint which follows the next step always
 * ends. Attempts cannot do that: a poor picture uses none, and a purpose may have no limit.
 *
 * This is no guard. Each daemon counts in its own memory, whose size is fixed. A traveller whose
 * count is lost only gets further retakes.
 *
 * Thread: any.  Errors: BM_ENOMEM.
 */
#ifndef SERVICE_TRAVELLERS_TRAVELLERS_H
#define SERVICE_TRAVELLERS_TRAVELLERS_H

#include "service/core/call.h"

/* Finds which try a call is, from 1. The try is counted only when its answer is sent. */
int travellers_number_try(const struct service_call *call, bool refuses_photograph,
			  unsigned *out) BM_MUST_CHECK;

/* Exchange the last hour's travellers with the other daemon of a pair (traffic.h). */
int travellers_pack(struct service *service, struct arena *arena, struct bytes *out) BM_MUST_CHECK;
int travellers_take(struct service *service, struct bytes packed) BM_MUST_CHECK;

#endif
