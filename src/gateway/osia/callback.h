/*
 * Sends the results of tasks to their callbacks, by libcurl.
 *
 * A callback is called only if its address begins with one that the configuration allows, without a
 * proxy, and redirections are not followed.
 *
 * Thread: one of its own.
 * Errors: BM_ECONF with the reason in the message, BM_ENOMEM.
 */
#ifndef GATEWAY_OSIA_CALLBACK_H
#define GATEWAY_OSIA_CALLBACK_H

#include <stdbool.h>
#include <stdint.h>

#include "biomatch/error.h"

struct callbacks;
struct tasks;

struct callbacks_options {
	const char *allowed; /* addresses, separated by commas or spaces */
	const char *ca;      /* PEM; NULL for those of the system */
	uint32_t timeout_ms;
};

int callbacks_open(const struct callbacks_options *options, struct callbacks **out,
		   char message[256]) BM_MUST_CHECK;
/* Begins to deliver. */
int callbacks_start(struct callbacks *callbacks, struct tasks *tasks) BM_MUST_CHECK;
/* There may be something to deliver. Any thread. */
void callbacks_wake(void *callbacks);
/* Any thread. */
bool callbacks_allow(const struct callbacks *callbacks, const char *address);
/* Ends what is under way; it is delivered after the next start. */
void callbacks_close(struct callbacks *callbacks);

#endif
