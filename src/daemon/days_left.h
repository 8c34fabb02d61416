/*
 * The days of room in the store's map, and on the disks of the store, the copies of other nodes'
 * audit logs and the nightly backups (docs/runbook.md#biomatchroomends).
 *
 * Thread: any but the writer's.
 */
#ifndef DAEMON_DAYS_LEFT_H
#define DAEMON_DAYS_LEFT_H

#include <stddef.h>

#define DAYS_LEFT_PLACES 4

struct ops;

struct days_left {
	const char *place; /* "map", "store", "copies" or "backups" */
	unsigned days;     /* FORECAST_MOST_DAYS if no end is in sight */
};

/*
 * Measures the places, and returns their number. A place that this daemon does not have, or cannot
 * measure, is left out. The calls also feed the trends; the status thread makes enough of them.
 */
size_t days_left_list(const struct ops *ops, struct days_left out[DAYS_LEFT_PLACES]);

#endif
