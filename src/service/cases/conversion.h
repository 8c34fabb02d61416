/*
 * The job that converts the cases of earlier versions (standing/blocking.h), in one pass after each
 * start. Only lists wait for it: a write, an erasure and a lift convert their own id first.
 */
#ifndef SERVICE_CASES_CONVERSION_H
#define SERVICE_CASES_CONVERSION_H

#include "service/core/state.h"

extern const struct job conversion_job;

/* Returns NULL without memory. The caller frees it with free(). */
struct conversion *conversion_new(void);

#endif
