/*
 * What the gateway counts, as a page for Prometheus.
 *
 * Thread: any; counting never fails.
 */
#ifndef GATEWAY_OSIA_TALLY_H
#define GATEWAY_OSIA_TALLY_H

#include <stdint.h>
#include <stdio.h>

#include "ask.h"

/* An answer with its HTTP status, and how long it took. operation is NULL where there is none. */
void tally_add(const struct operation *operation, int status, int64_t ns);
/* Writes the page. tasks is NULL without callbacks. */
void tally_render(struct tasks *tasks, FILE *out);

#endif
