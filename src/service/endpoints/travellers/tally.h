/*
 * The travellers of each month, counted by site, class and result. The counts are gathered in
 * memory and written every ten seconds, so that no decision waits for them.
 *
 * Thread: any, unless a function names one.
 */
#ifndef SERVICE_TRAVELLERS_TALLY_H
#define SERVICE_TRAVELLERS_TALLY_H

#include "biomatch/v1/admin_service.pb-c.h"
#include "service/core/call.h"
#include "transactions.h"

struct tally;

/* Adds the job that writes the counts. */
int tally_open(struct service *service, struct tally **out) BM_MUST_CHECK;
/* Writes the remaining counts, and waits for that. Nothing may be added any more. */
void tally_close(struct tally *tally);

void tally_add(struct tally *tally, const struct traveller_place *place, const char *result);
/* The writer's thread: this daemon's counts of a month, written or not, in the call's memory. */
int tally_report(struct tally *tally, struct service_call *call, struct db_txn *txn,
		 const char *month, Biomatch__V1__GetErrorRatesResponse *out) BM_MUST_CHECK;

#endif
