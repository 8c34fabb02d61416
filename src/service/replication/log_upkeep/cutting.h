/* Decides how far the shared log may be cut, and who holds that up (docs/machines.md). */
#ifndef SERVICE_LOG_UPKEEP_CUTTING_H
#define SERVICE_LOG_UPKEEP_CUTTING_H

#include "service/core/call.h"

/* Adds the job, if this node lets its log be cut. */
int cutting_open(struct service *service) BM_MUST_CHECK;
void cutting_close(struct service *service);
void cutting_write_metrics(struct service *service, struct scrape *out);

#endif
