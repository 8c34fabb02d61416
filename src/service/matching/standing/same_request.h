/*
 * A request that its endpoint sends again, as after a lost answer. It is judged again, but uses no
 * further attempt and raises no further suspicion. docs/decisions.md#repeated-requests.
 *
 * Two requests are the same if endpoint, method and every field but request_id are. So a repeat
 * can tell its sender nothing new.
 */
#ifndef SERVICE_STANDING_SAME_REQUEST_H
#define SERVICE_STANDING_SAME_REQUEST_H

#include "service/core/call.h"

/* Sets call->attempts.request, if that is NULL. The digest has KEYS_PSEUDONYM_LEN bytes. */
int same_request_digest(struct service_call *call) BM_MUST_CHECK;
/* Returns whether the same request has been held against its subject before. */
bool same_request_is_known(const struct service_call *call);
/* Tells all nodes that this request has raised its suspicion. */
void same_request_note(const struct service_call *call);
/* Adds a value to a checksum. Cases store such sums, so the result must never change. */
uint64_t same_request_mix(uint64_t sum, uint64_t more);

#endif
