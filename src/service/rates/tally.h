/*
 * The counts of each month, from which its error rates follow (docs/report.md). They are gathered
 * in memory and written every ten seconds, so that no decision waits for them; a crash loses those
 * of the last seconds.
 *
 * A record has the counts of one kind of verification: class, site and supplier of the endpoint.
 * It holds nothing about single people.
 */
#ifndef SERVICE_RATES_TALLY_H
#define SERVICE_RATES_TALLY_H

#include "ledger.h"

int tally_open(struct service *service, struct tally **out) BM_MUST_CHECK;
/* Once there are no calls and ticks any more: has the writer write what is left. */
void tally_close(struct tally *tally);
/* Has the writer write what was counted, where that is due; service_tick's thread. */
void tally_tick(struct tally *tally);

/* The writer's thread, once the entry of the call is on disk. What fails is not counted. */
void tally_count(struct service_call *call, const struct trial *trial);
/* Any thread: counts a trial as one of a kind, without the groups of the person. */
void tally_count_kind(struct tally *tally, const struct ledger_kind *kind,
		      const struct trial *trial);
/* Adds counts to those of a kind, which may be of another month. */
void tally_add(struct tally *tally, const struct ledger_kind *kind, const struct rates_cell *more);
/* The writer's thread: all counts of a month, also those that are not written yet. */
int tally_read(struct service_call *call, struct db_txn *txn, const char *month,
	       Biomatch__V1__GetErrorRatesResponse *out) BM_MUST_CHECK;

#endif
