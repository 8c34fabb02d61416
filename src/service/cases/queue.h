/*
 * The queue: an index, in memory, of the cases that wait for an officer, the most urgent first.
 *
 * It follows the change log, so it has the cases of every node and of every version, and nothing of
 * it is stored. It only says where to look. A case may be erased, or changed by a transaction that
 * is under way, so the caller reads each case that it gets. Any thread may call.
 *
 * It also knows each gate's cases whose verdict could still open it, decided or not, and keeps the
 * latest findings up to date.
 */
#ifndef SERVICE_CASES_QUEUE_H
#define SERVICE_CASES_QUEUE_H

#include "case_line.h"
#include "latest.h"

/* The most sites, purposes or cases that a request may list. */
#define QUEUE_FILTER_MAX 64

struct queue_filter {
	const struct policy_purpose *purpose; /* only its galleries count */
	const char *gallery;                  /* "" for all of them */
	char *const *sites, *const *opened_for;
	size_t n_sites, n_opened_for; /* 0 for all */
	uint32_t rank;                /* cases that need a higher one are left out */
	bool only_unclaimed;
};
int queue_check_filter(struct service_call *call, const struct queue_filter *filter) BM_MUST_CHECK;
/* Returns whether a case fits the filter, claimed or not. */
bool queue_admits(const struct queue_filter *filter, const Biomatch__V1__Case *message);

/* Returns NULL if memory is out. */
struct case_queue *queue_new(void);
void queue_free(struct case_queue *queue);

/* Begins a read transaction and brings the queue to its state. The caller aborts it. */
int queue_begin(struct service *service, struct db_txn *txn) BM_MUST_CHECK;
/* In such a transaction: returns whether the case at a place is gone, and then forgets it. */
bool queue_forget_gone(struct case_queue *queue, struct db_txn *txn,
		       const struct case_place *place);

/* Moves a place, all zeros at first, to the next case. Returns false after the last. */
bool queue_next(struct case_queue *queue, const struct queue_filter *filter,
		struct case_place *place);
/* The same among the cases that are claimed at an endpoint. */
bool queue_next_claim(struct case_queue *queue, const char *endpoint, struct case_place *place);
/* The same among the cases whose verdict could open this endpoint's gate, except office work. */
bool queue_next_at_gate(struct case_queue *queue, const char *endpoint, struct case_place *place);
/* Returns the index of the latest findings, which lives as long as the queue. */
struct latest *queue_latest(struct case_queue *queue);
/* Sets waiting, sites, opened_for and arrival_mark. */
int queue_describe(struct service_call *call, const struct queue_filter *filter,
		   Biomatch__V1__ListCasesResponse *out) BM_MUST_CHECK;

#endif
