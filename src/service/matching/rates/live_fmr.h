/*
 * The false match rate in operation. The probe of a verified subject is also compared with
 * references of other people, drawn at random. The error rates of the month have all of them
 * (rate_sample.h). The metric has the share that would have matched, by endpoint class and site, of
 * each person once a day at each site.
 */
#ifndef SERVICE_RATES_LIVE_FMR_H
#define SERVICE_RATES_LIVE_FMR_H

#include "rate_sample.h"

/* For free(); NULL when memory is out. */
struct live_people *live_people_new(void);
/* Leaves the call's sample out of the metric if the person is in it already. */
void live_choose(struct service_call *call, const struct claim *claim);
/* Once the call's entry is on disk. */
void live_count(struct service_call *call, const struct claim *claim);

#endif
