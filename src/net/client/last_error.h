/*
 * The part of an error that struct biomatch_status lacks, for this project's own programs.
 *
 * Thread: that of the client.  Errors: none.  Owns: nothing; the texts are in the call's arena.
 */
#ifndef NET_CLIENT_LAST_ERROR_H
#define NET_CLIENT_LAST_ERROR_H

#include "biomatch/client.h"
#include "net/wire/metadata.h"

/* Returns the metadata of the status that the client has read last. */
struct wire_metadata client_last_metadata(const struct biomatch_client *client);

#endif
