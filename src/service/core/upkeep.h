/*
 * Changes that time brings about, such as the erasure of what has expired. Features make them in
 * small batches, one at a time. A full batch is followed by the next, behind the jobs that have
 * come meanwhile.
 */
#ifndef SERVICE_CORE_UPKEEP_H
#define SERVICE_CORE_UPKEEP_H

#include "store/writer/writer.h"

struct service;

struct upkeep {
	struct writer_job job;
	bool under_way; /* under the service's lock */
	bool more;      /* more was due than the batch took; the writer's thread */
	_Atomic int64_t rest_until_ns;
};

/* Begins a batch if anything is due; on the thread of service_tick alone. */
void upkeep_tick(struct service *service);
/* Waits for the batch under way; there must be no tick any more. */
void upkeep_wait(struct service *service);

#endif
