/*
 * A standby's thread: applies what another daemon's change log brings, until this one is promoted.
 * From then on it shows the new epoch to the old leader, which learns by it that it was superseded.
 */
#ifndef SERVICE_STANDBY_FOLLOW_H
#define SERVICE_STANDBY_FOLLOW_H

#include "service/core/call.h"

/* *out is NULL where no leader is configured. */
int follow_open(struct service *service, struct follow **out) BM_MUST_CHECK;
void follow_close(struct follow *follow);
/* Whether changes arrive, and how many the leader has beyond those here. */
bool follow_connected(const struct follow *follow);
uint64_t follow_lag(const struct follow *follow);

#endif
