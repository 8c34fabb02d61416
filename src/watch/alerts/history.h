/*
 * A day of readings: dense for the last minutes, sparse further back. Times are uptimes, so
 * the points stay in order if the wall clock leaps.
 */
#ifndef WATCH_ALERTS_HISTORY_H
#define WATCH_ALERTS_HISTORY_H

#include "reading.h"

/* Which series of a family: label, value pairs; a value may be "one|another". */
struct selector {
	const char *family;
	const char *labels[5];
};

struct history_point {
	int64_t at_ms;
	size_t n;        /* series known at that time */
	double values[]; /* NAN for a series that was not in the reading */
};

struct history {
	struct sample *series; /* without values */
	size_t n_series, max_series;
	struct history_point **points; /* oldest first */
	size_t n_points, max_points;
};

void history_deinit(struct history *history);
/* Adds the samples of the families that keep accepts. */
int history_add(struct history *history, const struct reading *reading,
		bool (*keep)(const char *family)) BM_MUST_CHECK;

/* The newest point that is at least as old, or the oldest there is. Needs a point. */
const struct history_point *history_before(const struct history *history, int64_t at_ms);
const struct history_point *history_newest(const struct history *history);

/* Whether a value is in a list "one|another". */
bool history_is_one_of(const char *value, const char *list);
bool history_selects(const struct selector *selector, const struct sample *series);
/* Whether the reading had the series: a place that nobody is connected from has left. */
bool history_has(const struct history_point *point, size_t series);
/* 0 where the reading did not have it. */
double history_value(const struct history_point *point, size_t series);
/* What the selected counters grew by. */
double history_growth(const struct history *history, const struct selector *selector,
		      const struct history_point *from, const struct history_point *to);
/* A quantile of what the selected histogram observed; NAN for nothing. */
double history_quantile(const struct history *history, const struct selector *buckets,
			const struct history_point *from, const struct history_point *to, double q);

#endif
