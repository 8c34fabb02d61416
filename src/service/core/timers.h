/*
 * Timers: one thread that calls a function at a time that was set. Such a function must not wait.
 */
#ifndef SERVICE_CORE_TIMERS_H
#define SERVICE_CORE_TIMERS_H

#include <stdbool.h>
#include <stdint.h>

#include "biomatch/error.h"

struct timers;

struct timer {
	struct timer *next;
	int64_t due_ns; /* monotonic */
	void (*fire)(struct timer *timer);
};

int timers_open(struct timers **out) BM_MUST_CHECK;
/* There must be no timer left. */
void timers_close(struct timers *timers);
/* Borrows the timer until it fires or is removed. */
void timers_add(struct timers *timers, struct timer *timer);
/* False if it fires, or has fired. */
bool timers_remove(struct timers *timers, struct timer *timer);
/* From now on every timer is due: for a service that ends. */
void timers_hurry(struct timers *timers);

#endif
