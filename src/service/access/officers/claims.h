/*
 * From the provider's tokens to an officer.
 *
 * The ID token comes straight from the token endpoint, over TLS, and never from a caller. So the
 * provider's certificate stands in for the token's signature (OpenID Connect Core 1.0, 3.1.3.7).
 */
#ifndef SERVICE_OFFICERS_CLAIMS_H
#define SERVICE_OFFICERS_CLAIMS_H

#include "provider.h"

/*
 * Checks the ID token against the ticket, and reads name, ids and rank. Returns BM_ESIGNIN, with
 * the cause.
 */
int claims_read_officer(struct service_call *call, const json_t *metadata, const json_t *tokens,
			const Biomatch__V1__SignInTicket *ticket,
			Biomatch__V1__Officer **out) BM_MUST_CHECK;

#endif
