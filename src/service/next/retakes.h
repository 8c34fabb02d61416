/*
 * How many captures each traveller has had, so that a gate which follows the next step always ends.
 * Attempts cannot do that: a poor picture uses none, and a purpose may have no limit.
 *
 * This is no guard. Each daemon counts in its own memory, whose size is fixed. A traveller whose
 * count is lost only gets further retakes.
 *
 * Thread: any.  Errors: BM_ENOMEM.
 */
#ifndef SERVICE_NEXT_RETAKES_H
#define SERVICE_NEXT_RETAKES_H

#include <stdbool.h>
#include <stdint.h>

#include "biomatch/error.h"

struct retakes;

struct retake {
	uint64_t traveller; /* evenly spread */
	uint64_t former;    /* the traveller at the capture before; it differs in a lane */
	uint64_t capture;   /* the same in a repeated request; 0 if it is not known */
	int64_t now_ns;
	int64_t pause_ns; /* the count ends after this time without a capture */
};

int retakes_open(struct retakes **out) BM_MUST_CHECK;
void retakes_close(struct retakes *all);

/* Returns the number that this try would have, from 1. */
unsigned retakes_number(struct retakes *all, const struct retake *try);
/* Counts a try that has failed. After the last one, a new capture has the number 1 again. */
void retakes_count(struct retakes *all, const struct retake *try, bool is_last);
void retakes_forget(struct retakes *all, const struct retake *try);

#endif
