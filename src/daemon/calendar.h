/*
 * Collects the list of all that ends (watch/alerts/ends.h), for the metrics and for /status.
 *
 * Thread: any but the writer's.
 */
#ifndef DAEMON_CALENDAR_H
#define DAEMON_CALENDAR_H

#include "ops.h"

void calendar_write_metrics(const struct ops *ops, struct scrape *out);
/* Returns an array of the lines, or NULL if memory is out. */
json_t *calendar_json(const struct ops *ops);

#endif
