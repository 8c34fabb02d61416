/*
 * The part of an error that struct biomatch_status lacks, for this project's own programs.
 *
 * Thread: that of the client.  Errors: none.  Owns: nothing; the texts are in the call's arena.
 */
#ifndef NET_CLIENT_LAST_ERROR_H
#define NET_CLIENT_LAST_ERROR_H

#include "biomatch/client.h"

/* Returns the case that the client's last status names, or "". */
const char *client_last_case(const struct biomatch_client *client);

#endif
