/*
 * Whoever has matched after poor pictures needs no officer. A match notes such cases of its subject
 * at the endpoint, and a background job closes them.
 */
#ifndef SERVICE_CASES_CLOSING_H
#define SERVICE_CASES_CLOSING_H

#include "service/decide/claim.h"

int closing_open(struct service *service) BM_MUST_CHECK;
/* The writer's thread, once a verification is on disk. */
void closing_note(struct service_call *call, const struct claim *claim);
/* For backlog_write: closes the case of an id, with an entry in the audit log. */
int closing_close(struct service *service, struct db_txn *txn, const void *id) BM_MUST_CHECK;

#endif
