/*
 * Connects a client with its newest files, or with its former certificate if those are refused.
 *
 * Thread: that of the client.  Errors: those of connection.h, with a text in the client's fault.
 */
#ifndef NET_CLIENT_TRIAL_H
#define NET_CLIENT_TRIAL_H

#include "handle.h"

int trial_connect(struct biomatch_client *client, int64_t deadline_ns) BM_MUST_CHECK;
/* Closes the connection if the files have changed, or if refused files are due for another try. */
void trial_close_outdated(struct biomatch_client *client);

#endif
