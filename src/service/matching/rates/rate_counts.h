/*
 * The counts of each month, from which its error rates follow (docs/accuracy.md#monthly-report).
 * They are gathered in memory and written every ten seconds, so that no decision waits for them; a
 * crash loses those of the last seconds.
 *
 * A record has the counts of one kind of verification: class, site and supplier of the endpoint.
 * It holds nothing about single people.
 */
#ifndef SERVICE_RATES_RATE_COUNTS_H
#define SERVICE_RATES_RATE_COUNTS_H

#include "rate_store.h"

int rate_counts_open(struct service *service, struct rate_counts **out) BM_MUST_CHECK;
/* Once there are no calls and ticks any more: has the writer write what is left. */
void rate_counts_close(struct rate_counts *pending);
extern const struct job rate_counts_job;

/* The writer's thread, once the entry of the call is on disk. What fails is not counted. */
void rate_counts_count(struct service_call *call, const struct rate_sample *trial);
/* Any thread: counts a trial as one of a kind, without the groups of the person. */
void rate_counts_count_kind(struct rate_counts *pending, const struct rate_store_kind *kind,
			    const struct rate_sample *trial);
/* Adds counts to those of a kind, which may be of another month. */
void rate_counts_add(struct rate_counts *pending, const struct rate_store_kind *kind,
		     const struct rates_cell *more);
/* The writer's thread: all counts of a month, also those that are not written yet. */
int rate_counts_read(struct service_call *call, struct db_txn *txn, const char *month,
		     Biomatch__V1__GetErrorRatesResponse *out) BM_MUST_CHECK;

#endif
