/*
 * Signing in by OpenID Connect: the code flow with PKCE for a browser, and the device flow for the
 * command line. The service stores no sign-in: ticket and session are encrypted and bound to the
 * endpoint, so any node continues what another has begun.
 */
#ifndef SERVICE_OFFICERS_SIGN_IN_H
#define SERVICE_OFFICERS_SIGN_IN_H

#include "service/core/call.h"

/* Starts the threads that wait for the provider, if there is one. */
int sign_in_open(struct service *service) BM_MUST_CHECK;
void sign_in_close(struct service *service);

#endif
