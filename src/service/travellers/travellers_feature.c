/*
 * Travellers: how many get through, and what stops the others. The unit is a person's whole
 * transaction at an endpoint. It is counted when it ends, in the metrics and for the month's
 * report. Until then, it numbers the captures for the next step. The last hour's
 * traffic shows at once whether people get through.
 *
 * Page: docs/operate.md
 * Tests: unit/service/transactions_test unit/service/traffic_test e2e/travellers_test
 * e2e/gates_refuse_test
 */
#include <openssl/rand.h>
#include <stdlib.h>

#include "service/core/feature.h"
#include "service/notices/notices.h"
#include "tally.h"
#include "travellers.h"
#include "tries.h"
#include "watch/metrics/metrics.h"

/*
 * A wrong policy may take away a class's purposes, or a site's place in the estate. So the
 * endpoints that served travellers under one of the last few policies still count.
 */
#define TRAVELLERS_POLICIES 8

struct travellers {
	struct tally *tally;
	struct traffic *traffic;
	pthread_mutex_t lock; /* of what follows; taken before that of the tally */
	struct policy_ref *policies[TRAVELLERS_POLICIES]; /* the newest first, then NULL */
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

int travellers_pack(struct service *service, struct arena *arena, struct bytes *out)
{
	return traffic_pack(service->travellers->traffic, clock_wall_ms(), arena, out);
}

int travellers_take(struct service *service, struct bytes packed)
{
	return traffic_take(service->travellers->traffic, packed, clock_wall_ms());
}

static int travellers_take_notice(struct service *service, const struct roster_node *node)
{
	return travellers_take(service, node->topics[ROSTER_TRAFFIC]);
}

static int travellers_open(struct service *service)
{
	static const struct notices_topic topic = {"traffic", travellers_pack,
						   travellers_take_notice};
	struct travellers *travellers = service->travellers = calloc(1, sizeof(*travellers));
	uint64_t origin;

	if (!travellers)
		return BM_ENOMEM;
	pthread_mutex_init(&travellers->lock, NULL);
	travellers->transactions.count = travellers_count;
	travellers->transactions.ctx = service;
	travellers->policies[0] = service_ref_policy(service);
	if (RAND_bytes((uint8_t *)&origin, sizeof(origin)) != 1)
		return BM_EINTERNAL;
	travellers->traffic = traffic_new(origin);
	if (!travellers->traffic)
		return BM_ENOMEM;
	if (service->notices)
		notices_add_topic(service, ROSTER_TRAFFIC, &topic);
	return tally_open(service, &travellers->tally);
}

void service_note_reload(struct service *service)
{
	struct policy_ref *ref = service_ref_policy(service);

	traffic_note_reload(service->travellers->traffic, policy_version(ref->policy),
			    clock_wall_ms());
	policy_unref(ref);
}

/* A version that two persons have approved comes without a reload, and counts like one. */
static void travellers_note_policy(struct service *service)
{
	struct travellers *travellers = service->travellers;
	struct policy_ref **known = travellers->policies, *ref = service_ref_policy(service);
	struct policy_ref *unused = ref;

	pthread_mutex_lock(&travellers->lock);
	if (ref != known[0] &&
	    strcmp(policy_yaml(ref->policy), policy_yaml(known[0]->policy)) != 0) {
		unused = known[TRAVELLERS_POLICIES - 1];
		memmove(known + 1, known, (TRAVELLERS_POLICIES - 1) * sizeof(*known));
		known[0] = ref;
		if (ref->number)
			traffic_note_reload(travellers->traffic, policy_version(ref->policy),
					    clock_wall_ms());
	}
	pthread_mutex_unlock(&travellers->lock);
	if (unused)
		policy_unref(unused);
}

int service_traffic(struct service *service, struct arena *arena, struct traffic_site **out)
{
	const int64_t now_ms = clock_wall_ms();

	traffic_judge(service->travellers->traffic, now_ms);
	return traffic_list(service->travellers->traffic, now_ms, arena, out);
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
	travellers_note_policy(service);
	traffic_judge(service->travellers->traffic, clock_wall_ms());
}

static void travellers_close(struct service *service)
{
	struct travellers *travellers = service->travellers;

	if (!travellers)
		return;
	travellers_expire(travellers, CLOCK_FOREVER);
	tally_close(travellers->tally);
	traffic_free(travellers->traffic);
	for (size_t i = 0; i < TRAVELLERS_POLICIES && travellers->policies[i]; i++)
		policy_unref(travellers->policies[i]);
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

static void travellers_note_traffic(const struct service_call *call, const struct traffic_try *try)
{
	struct travellers *travellers = call->service->travellers;
	struct policy_endpoint at;
	uint32_t peers;

	if (policy_endpoint_parse(call->client.uri, &at))
		return;
	peers = policy_count_peers(call->policy->policy, &at);
	if (!peers) {
		pthread_mutex_lock(&travellers->lock);
		for (size_t i = 0; !peers && i < TRAVELLERS_POLICIES && travellers->policies[i];
		     i++)
			peers = policy_count_peers(travellers->policies[i]->policy, &at);
		pthread_mutex_unlock(&travellers->lock);
	}
	if (peers)
		traffic_add(travellers->traffic, &at, peers, try);
}

/* The endpoint has no answer yet, so its tries are added in the order in which it makes them. */
static void travellers_note_call(struct service_call *call, int error)
{
	struct travellers *travellers = call->service->travellers;
	struct transaction_state state = {0};
	struct traffic_try seen;
	struct traveller_try try;
	const bool is_try = tries_read(call, error, &try);

	if (is_try) {
		pthread_mutex_lock(&travellers->lock);
		state = transactions_add(&travellers->transactions, &try);
		pthread_mutex_unlock(&travellers->lock);
	}
	if (tries_read_traffic(call, error, is_try ? &try : NULL, &state, &seen))
		travellers_note_traffic(call, &seen);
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
