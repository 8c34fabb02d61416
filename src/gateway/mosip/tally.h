/*
 * What biomatch-mosip counts, as a page for Prometheus.
 *
 * Thread: any; counting never fails.
 */
#ifndef GATEWAY_MOSIP_TALLY_H
#define GATEWAY_MOSIP_TALLY_H

#include "job.h"

/* An answer, and how long it took. */
void mosip_tally_add(enum job_kind kind, enum failure failure, int64_t ns);
/* Writes the page: also the requests that are not answered yet, and whether there is a broker. */
void mosip_tally_render(FILE *out, size_t waiting, bool is_connected);

#endif
