/* Reads the policy that a store holds under two_persons, and accepts a file, without the daemon. */
#ifndef DAEMON_OFFLINE_POLICY_H
#define DAEMON_OFFLINE_POLICY_H

#include "daemon.h"

/* All zeros if there is no store, or if it has no version in force. */
struct offline_policy {
	char *text; /* of the version in force, as it was approved; the caller frees it */
	uint64_t number;
	bool has_scheduled; /* an approved version will replace it */
};

/*
 * Reads a store of any format, also beside its daemon, and whatever policy.activation says. It
 * needs no pack, and does not parse the text. The caller must work as the store's owner
 * (process_work_as_owner), and store.key must be readable then (keysource_copy).
 */
int offline_read_policy(const struct conf *conf, struct offline_policy *out,
			char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/* --print-policy. */
int offline_print_policy(const struct conf *conf, char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/* --accept-policy. */
int offline_accept_policy(const struct conf *conf, char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;

#endif
