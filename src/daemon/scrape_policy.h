/* The metrics of the policy's doubts, and of the liveness on which it relies. */
#ifndef DAEMON_SCRAPE_POLICY_H
#define DAEMON_SCRAPE_POLICY_H

#include "ops.h"

void scrape_policy(const struct ops *ops, FILE *out);

#endif
