/* What the job that measures galleries shares with the calls that wait for it. Thread: any. */
#ifndef SERVICE_STRICTNESS_HURRY_H
#define SERVICE_STRICTNESS_HURRY_H

#include "service/core/call.h"

struct hurry {
	const struct job *job;
	_Atomic int64_t until_ns;  /* the job does not rest until then */
	_Atomic uint64_t progress; /* the run's set times 256, plus its progress in per cent */
};

/* Hurries the job, and returns BM_EMEASURING with its progress on this set. */
int hurry_refuse(struct service_call *call, const struct gallery_info *set) BM_MUST_CHECK;

#endif
