/*
 * For this project's programs that run for years. A new client knows only the present files, so
 * these functions begin anew without losing the last certificate and key that worked.
 *
 * Thread: that of the client; clients of several threads may share credentials.
 * Errors: as biomatch_client_open.  Owns: credentials live until their last client and holder end.
 */
#ifndef NET_CLIENT_LASTING_H
#define NET_CLIENT_LASTING_H

#include "biomatch/client.h"

struct credentials;

/* Copies the names of the three files, and reads none. Returns NULL if memory is out. */
struct credentials *credentials_new(const struct biomatch_options *options);
struct credentials *credentials_ref(struct credentials *c);
void credentials_unref(struct credentials *c);

/* As biomatch_client_open. Shared credentials, unless NULL, replace the files of the options. */
int client_open_sharing(const struct biomatch_options *options, struct credentials *shared,
			struct biomatch_client **out,
			char message[BIOMATCH_MESSAGE_MAX]) BM_MUST_CHECK;
/* Forgets the connection, the position and the pause after failures, and reads the files again. */
void client_reset(struct biomatch_client *client);

#endif
