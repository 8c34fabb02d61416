/*
 * The false match rate in operation. The probe of a verified subject is also compared with
 * references of other people, drawn at random. The error rates of the month have all of them
 * (rate_sample.h). The metric has the share that would have matched, by endpoint class and site, of
 * each person once a day at each site.
 */
#ifndef SERVICE_RATES_LIVE_FMR_H
#define SERVICE_RATES_LIVE_FMR_H

#include "rate_sample.h"
#include "service/decide/match.h"
#include "service/decide/probe.h"

/* What a probe met beside the subject. */
struct live_trials {
	uint64_t n, matches;
	double rate;
};

/*
 * Takes some tens of microseconds. What fails is not counted: the call owes nothing to it.
 * The outcome is for live_count, once the call's entry is on disk.
 */
void live_compare(struct service_call *call, const char *gallery, const char *subject,
		  const struct rate_sample_probe *probe, const struct strictness *how,
		  struct live_trials *out, struct rate_sample *trial);
void live_count(struct service_call *call, const struct live_trials *live);

#endif
