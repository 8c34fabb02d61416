/*
 * Travellers: how many get through, and what stops the others. The unit is a person's whole
 * transaction at an endpoint. It is counted when it ends, in the metrics and for the month's
 * report. Until then, it numbers the captures for the next step.
 *
 * Page: docs/operate.md
 * Tests: unit/service/transactions_test e2e/travellers_test
 */
#include <stdlib.h>

#include "service/core/feature.h"
#include "tally.h"
#include "travellers.h"
#include "tries.h"
#include "watch/metrics/metrics.h"

struct travellers {
	struct tally *tally;
	pthread_mutex_t lock; /* of the transactions; taken before that of the tally */
	struct transactions transactions;
};

static const struct rpc *const rpcs[] = {NULL};

/* All three series of a place begin together, so that shares can be computed from the start. */
static void travellers_count(void *ctx, const struct traveller_place *place, const char *result)
{
	struct service *service = ctx;
	struct metrics *metrics = service->options.metrics;
	const char *site = place->site, *class = place->class;
	const bool is_first = !strcmp(result, TRAVELLER_FIRST_TRY),
		   is_later = !strcmp(result, TRAVELLER_LATER_TRY),
		   is_stopped = !is_first && !is_later;

	tally_add(service->travellers->tally, place, result);
	if (is_stopped)
		metrics_add(metrics, METRICS_TRAVELLERS_STOPPED,
			    (const char *[]){site, class, result}, 1);
	metrics_add(metrics, METRICS_TRAVELLERS, (const char *[]){site, class, TRAVELLER_FIRST_TRY},
		    is_first);
	metrics_add(metrics, METRICS_TRAVELLERS, (const char *[]){site, class, TRAVELLER_LATER_TRY},
		    is_later);
	metrics_add(metrics, METRICS_TRAVELLERS, (const char *[]){site, class, "STOPPED"},
		    is_stopped);
}

static int travellers_open(struct service *service)
{
	struct travellers *travellers = service->travellers = calloc(1, sizeof(*travellers));

	if (!travellers)
		return BM_ENOMEM;
	pthread_mutex_init(&travellers->lock, NULL);
	travellers->transactions.count = travellers_count;
	travellers->transactions.ctx = service;
	return tally_open(service, &travellers->tally);
}

static void travellers_expire(struct travellers *travellers, int64_t now_ns)
{
	pthread_mutex_lock(&travellers->lock);
	transactions_expire(&travellers->transactions, now_ns);
	pthread_mutex_unlock(&travellers->lock);
}

static void travellers_tick(struct service *service)
{
	travellers_expire(service->travellers, clock_monotonic_ns());
}

static void travellers_close(struct service *service)
{
	struct travellers *travellers = service->travellers;

	if (!travellers)
		return;
	travellers_expire(travellers, CLOCK_FOREVER);
	tally_close(travellers->tally);
	pthread_mutex_destroy(&travellers->lock);
	free(travellers);
}

int travellers_number_try(const struct service_call *call, bool refuses_photograph, unsigned *out)
{
	struct travellers *travellers = call->service->travellers;
	struct traveller_try try;
	const int error = tries_read_request(call, &try);

	if (error)
		return error;
	try.wants_photograph = refuses_photograph;
	pthread_mutex_lock(&travellers->lock);
	*out = transactions_number(&travellers->transactions, &try);
	pthread_mutex_unlock(&travellers->lock);
	return 0;
}

/* The endpoint has no answer yet, so its tries are added in the order in which it makes them. */
static void travellers_note_call(struct service_call *call, int error)
{
	struct travellers *travellers = call->service->travellers;
	struct traveller_try try;

	if (!tries_read(call, error, &try))
		return;
	pthread_mutex_lock(&travellers->lock);
	transactions_add(&travellers->transactions, &try);
	pthread_mutex_unlock(&travellers->lock);
}

static int travellers_report(struct service_call *call, struct db_txn *txn, const char *month,
			     ProtobufCMessage *report)
{
	return tally_report(call->service->travellers->tally, call, txn, month, (void *)report);
}

const struct feature travellers_feature = {
	.rpcs = rpcs,
	.open = travellers_open,
	.tick = travellers_tick,
	.close = travellers_close,
	.call_ends = travellers_note_call,
	.month_report = travellers_report,
};
