/*
 * The last hour's travellers (service/roll.h), as metrics and as a part of /status.
 *
 * Thread: any.
 */
#ifndef DAEMON_TRAFFIC_PAGES_H
#define DAEMON_TRAFFIC_PAGES_H

#include "json_page.h"

struct ops;

void traffic_write_metrics(const struct ops *ops, FILE *out);
/* Returns NULL if memory is out. */
json_t *traffic_json(const struct ops *ops);

#endif
