/*
 * The last hour's travellers (service/roll.h), as a part of /status.
 *
 * Thread: any.
 */
#ifndef DAEMON_TRAFFIC_PAGES_H
#define DAEMON_TRAFFIC_PAGES_H

#include "json_page.h"

struct ops;

/* Returns NULL if memory is out. */
json_t *traffic_json(const struct ops *ops);

#endif
