/*
 * Shows on standard error how far a run is. A terminal gets one line that is rewritten. After
 * progress_plan, a log also gets a line for each step, and one at intervals.
 *
 * Thread: progress_add may be called from any thread, the others from the main one.
 */
#ifndef TOOLS_CALIBRATE_PROGRESS_H
#define TOOLS_CALIBRATE_PROGRESS_H

#include <stddef.h>

/* Announces the steps of a run, and the pictures that all of them pass to face workers. */
void progress_plan(unsigned steps, size_t pictures);
/* Begins the next step, of total units. A NULL unit stands for pictures. */
void progress_step(const char *name, size_t total, const char *unit);
/* Begins to count pictures, unless a planned step does that. */
void progress_count(size_t pictures);
/* Counts one unit. */
void progress_add(void);
/* Erases the terminal's line, before anything else is printed. */
void progress_erase(void);

#endif
