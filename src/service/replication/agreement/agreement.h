/*
 * Whether this daemon has the same items as the one that it follows.
 */
#ifndef SERVICE_AGREEMENT_AGREEMENT_H
#define SERVICE_AGREEMENT_AGREEMENT_H

#include "service/core/state.h"

/*
 * The standby's thread: compares with the tally that the leader has at the end of its log, if this
 * store has come that far. A tally of 0 is unknown. Returns whether they differed when they were
 * last compared.
 */
bool agreement_compare(struct service *service, uint64_t sequence, uint64_t tally);

#endif
