/*
 * The job that measures galleries, one at a time. Its progress is only in memory. Every
 * daemon that may write runs it, and the first result is stored (successor.h).
 */
#ifndef SERVICE_STRICTNESS_REMEASURE_H
#define SERVICE_STRICTNESS_REMEASURE_H

#include "service/core/call.h"
#include "store/gallery/gallery.h"

extern const struct job remeasure_job;

int remeasure_open(struct service *service) BM_MUST_CHECK;
void remeasure_close(struct service *service);

#endif
