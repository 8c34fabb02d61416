/* The metrics of the background jobs. */
#ifndef DAEMON_SCRAPE_JOBS_H
#define DAEMON_SCRAPE_JOBS_H

#include "ops.h"

void scrape_write_jobs(const struct ops *ops, FILE *out);

#endif
