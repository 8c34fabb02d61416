/*
 * Runs the command that opens a door, and logs the result. It has no queue, because a queued
 * command would open for somebody who has left.
 *
 * Thread: one at a time. The command runs on a thread of its own.
 */
#ifndef CLI_LANE_OPENER_H
#define CLI_LANE_OPENER_H

#include <pthread.h>
#include <stdatomic.h>

#include "latch.h"

#define OPENER_COMMAND "BIOMATCH_OPEN"
#define OPENER_SUBJECT "BIOMATCH_SUBJECT"

/* The caller sets command and timeout_ms, and zeroes the rest. */
struct opener {
	char *command;
	uint32_t timeout_ms;
	struct latch_passage passage;
	pthread_t thread;
	bool has_thread;
	atomic_bool is_running;
};

/* Returns false if the last command is still running, or if no thread can be started. */
bool opener_start(struct opener *opener, const struct latch_passage *passage);
/* Waits for a running command. */
void opener_finish(struct opener *opener);

#endif
