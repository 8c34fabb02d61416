/*
 * The daemon's own view of its alerts. It keeps a day of readings of /metrics and judges the
 * rules of config/prometheus by them, so that the live page and `biomatch top` report what
 * Prometheus would. A test runs both on the same figures.
 *
 * Alerts that only an observer outside the daemon can see are left to Prometheus: that it does
 * not answer, that it restarts again and again, and that Patroni has lost etcd.
 *
 * Waits and windows are measured in uptime, so a leap of the wall clock changes none of them. The
 * dates that calls return are counted back from the newest reading's date.
 *
 * Thread: any; calls lock.
 * Errors: BM_ENOMEM.
 */
#ifndef WATCH_ALERTS_ALERTS_H
#define WATCH_ALERTS_ALERTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "biomatch/error.h"
#include "reading.h"

#define ALERTS_ABOUT_MAX 256
/* Alerts that are listed at most; spans of an hour at most. */
#define ALERTS_MAX   256
#define ALERTS_SPANS 61

struct alerts;

struct alert {
	const char *name, *summary;   /* as in the rules; constants */
	bool critical;                /* else a warning */
	char about[ALERTS_ABOUT_MAX]; /* "class lane, site hall"; escaped as in /metrics */
	int64_t since_ms;             /* when it began to fire, wall clock */
};

/* What happened from the end of the span before until this one's. */
struct alerts_span {
	int64_t end_ms;
	double seconds;
	double answered, refused, failed; /* calls */
	double p50, p99;                  /* seconds of a Verify; NAN where there was none */
};

int alerts_open(struct alerts **out) BM_MUST_CHECK;
void alerts_close(struct alerts *alerts);

/* Adds a reading, which stays the caller's, and judges every rule. */
int alerts_take(struct alerts *alerts, const struct reading *reading) BM_MUST_CHECK;

/*
 * The alerts that fire, critical ones first; returns how many. One that names the cause of a reason
 * for which the daemon is not ready fires at once, and one that only follows from another is left
 * out: a cause counts once.
 */
size_t alerts_list(struct alerts *alerts, const char *const *reasons, size_t n_reasons,
		   struct alert out[ALERTS_MAX]);
/* The last hour, whole and in spans of a minute or more, oldest first; returns how many spans. */
size_t alerts_hour(struct alerts *alerts, struct alerts_span *whole,
		   struct alerts_span out[ALERTS_SPANS]);

#endif
