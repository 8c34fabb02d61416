/* How many faces a second this machine can process, as --check-config reports it. */
#ifndef DAEMON_CAPACITY_H
#define DAEMON_CAPACITY_H

#include "base/conf/conf.h"
#include "face/worker/faceworker.h"

/* Milliseconds of processor time for one picture; 0 where the worker makes no template of it. */
double capacity_measure(struct faceworker *worker);
/* Prints one line: what such a time means for the configured workers and their queue. */
void capacity_print(const struct conf *conf, const char *what, double ms);

#endif
