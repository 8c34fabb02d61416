/*
 * The revocation lists for the gateway's clients: those of its own files, and those that the
 * service has for the same CAs. A thread looks for new ones every second.
 *
 * Thread: one.  Errors: BM_ETLS with a message, those of endpoint_connect; BM_ENOMEM.
 * Owns: the lists. It borrows the options, which must name a client CA.
 */
#ifndef GATEWAY_OSIA_REVOKED_H
#define GATEWAY_OSIA_REVOKED_H

#include "base/crls.h"
#include "options.h"

struct revoked;

/* Reads the files. */
int revoked_open(const struct osia_options *options, struct revoked **out,
		 char message[256]) BM_MUST_CHECK;
/* Asks the service once, and starts the thread. */
int revoked_start(struct revoked *revoked) BM_MUST_CHECK;
struct crls *revoked_lists(const struct revoked *revoked);
void revoked_close(struct revoked *revoked);

#endif
