/* The cases that wait for an officer, as a daemon's metrics count them. */
#ifndef CLI_WAITING_H
#define CLI_WAITING_H

#include "watch/alerts/reading.h"

#define WAITING_METRIC "biomatch_cases"

static inline double waiting_cases(const struct reading *metrics, const char *purpose)
{
	const char *const open[] = {"purpose", purpose, "state", "open", NULL};
	const char *const claimed[] = {"purpose", purpose, "state", "claimed", NULL};

	return reading_sum(metrics, WAITING_METRIC, open) +
	       reading_sum(metrics, WAITING_METRIC, claimed);
}

#endif
