/*
 * Keeps the trends of sizes (watch/alerts/forecast.h) in a file beside the store, so that they
 * outlast a restart. They belong to the machine, so no backup, dump or follower gets that file.
 * Their number is bounded: a new one replaces the one with the oldest sample.
 *
 * Thread: any; calls lock.  Errors: BM_ENOMEM. A damaged trend begins anew.
 */
#ifndef DAEMON_TRENDS_H
#define DAEMON_TRENDS_H

#include <stdint.h>

#include "biomatch/error.h"

struct trends;

int trends_open(const char *dir, struct trends **out) BM_MUST_CHECK;
/* Accepts NULL. */
void trends_close(struct trends *trends);

enum trends_kind { TRENDS_DATA, TRENDS_OTHER_FILES };

/* Adds a sample to the trend of this kind and name, and returns its growth a day. */
double trends_follow(struct trends *trends, enum trends_kind kind, const char *name, int64_t at_ms,
		     double size);

#endif
