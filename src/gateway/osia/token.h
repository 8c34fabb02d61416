/*
 * Bearer tokens: JWT signed by RS256 or ES256 under a key of a JWKS file (RFC 7517, 7519).
 *
 * A token must be of the configured issuer, for the configured audience, and have a time at which
 * it expires. Its scopes are in `scope`, separated by spaces, or in the list `scp`.
 *
 * Thread: one at a time.
 * Errors: BM_ECONF with the reason in the message, BM_ENOMEM.
 */
#ifndef GATEWAY_OSIA_TOKEN_H
#define GATEWAY_OSIA_TOKEN_H

#include <stdbool.h>
#include <stdint.h>

#include "biomatch/error.h"

struct token_keys;

/* What a token says. */
struct token {
	bool is_valid, has_scope;
	const char *fault; /* of a token that is not valid: why, in words without personal data */
	uint64_t owner;    /* a number for its subject, so that callers can take turns */
};

int token_open(const char *jwks, const char *issuer, const char *audience, struct token_keys **out,
	       char message[256]) BM_MUST_CHECK;
void token_close(struct token_keys *keys);

/* Checks the header "Authorization", and whether the token has a scope. now is in seconds. */
struct token token_check(const struct token_keys *keys, const char *authorization,
			 const char *scope, int64_t now);

#endif
