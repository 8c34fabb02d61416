/*
 * Whoever has matched needs no officer any more. A match notes the cases that its subject has left
 * open at the endpoint, and the next batch of upkeep, which all daemons see, closes them.
 */
#ifndef SERVICE_CASES_CLOSING_H
#define SERVICE_CASES_CLOSING_H

#include "service/decide/claim.h"

int closing_open(struct service *service) BM_MUST_CHECK;
void closing_free(struct service *service);
/* The writer's thread, once a verification is on disk. */
void closing_note(struct service_call *call, const struct claim *claim);
/* Whether there is any to close. */
bool closing_is_wanted(struct service *service);
/* The writer's thread: closes them, each with its entry in the audit log. */
int closing_apply(struct service *service, struct db_txn *txn, int64_t now_ms) BM_MUST_CHECK;
/* The same thread: that is on disk. */
void closing_done(struct service *service);

#endif
