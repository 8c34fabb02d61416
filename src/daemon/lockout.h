/*
 * Whether a policy would leave an administrator without the operation admin, or a certificate would
 * turn endpoints away. The checks return BM_ECONF if it would, and say why.
 *
 * Thread: any.
 */
#ifndef DAEMON_LOCKOUT_H
#define DAEMON_LOCKOUT_H

#include <openssl/types.h>

#include "daemon.h"
#include "policy/policy.h"

/* Checks the endpoint that has asked for a reload. */
int lockout_check_sender(const struct policy *policy, const char *uri,
			 char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/* Checks the administrator whom `biomatch init` has made, if admin.pem is beside the CA. */
int lockout_check_local(const struct conf *conf, const struct policy *policy,
			char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/*
 * Checks a change that no endpoint has asked for. It must not newly lock that administrator out,
 * nor leave none at all.
 */
int lockout_check_unasked(const struct conf *conf, const struct policy *former,
			  const struct policy *next,
			  char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/* Checks that the server's next certificate has every name of the one in use. */
int lockout_check_names(X509 *in_use, X509 *next, char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/*
 * Appends a line for each finding of a review. has_caller: one caller reads the lines. was_refused:
 * an earlier review has refused the same client CAs.
 */
void lockout_describe(const struct net_review *review, bool has_caller, bool was_refused,
		      char text[DAEMON_MESSAGE_LEN]);

#endif
