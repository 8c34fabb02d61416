/*
 * The page /status: who this daemon is, whether it is ready, which alerts fire, its last hour, and
 * the nodes that share its log. The live page, `biomatch top` and `biomatch doctor` read it, and
 * judge nothing themselves.
 *
 * A thread of its own reads the metrics every few seconds, so that the hour is there when somebody
 * opens the live page.
 *
 * Thread: status_open and status_close on the main thread; rendered on the console's.
 */
#ifndef DAEMON_STATUS_H
#define DAEMON_STATUS_H

#include <stdio.h>

#include "biomatch/error.h"

struct ops;
struct status;

/* ops is borrowed until status_close. */
int status_open(const struct ops *ops, struct status **out) BM_MUST_CHECK;
void status_close(struct status *status);

/* Writes the page as JSON; returns the HTTP status. */
int status_render(void *ops, FILE *out);
/* Writes /live as it was a minute ago, or at the start, after a line "# AGE milliseconds". */
int status_render_earlier(void *ops, FILE *out);

#endif
