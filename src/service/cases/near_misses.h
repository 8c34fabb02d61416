/*
 * A small gallery's stricter search for duplicates notes the pairs that it alone has let pass
 * (admission/doubles.c). Once the gallery has a sample, this job compares them with the correction.
 * It opens a case for each likely pair. If it cannot, it counts the pair for `biomatch doctor`.
 */
#ifndef SERVICE_CASES_NEAR_MISSES_H
#define SERVICE_CASES_NEAR_MISSES_H

#include "service/core/state.h"

extern const struct job near_misses_job;

/* Returns NULL when memory is out. */
struct near_misses *near_misses_new(void);
void near_misses_free(struct near_misses *all);
void near_misses_write_metrics(struct service *service, struct scrape *out);

#endif
