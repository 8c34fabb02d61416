/*
 * Travellers: how many get through, and what stops the others. The unit is a person's whole
 * transaction at an endpoint, which also numbers the captures for the next step. The last hour's
 * traffic, the metrics and the month's report all add up the same transactions.
 *
 * Page: docs/operate.md
 * Tests: unit/service/transactions_test unit/service/traffic_test e2e/travellers_test
 * e2e/gates_refuse_test e2e/one_count_test
 */
#include <openssl/rand.h>
#include <stdlib.h>

#include "base/log.h"
#include "service/core/feature.h"
#include "service/matching/standing/same_request.h"
#include "service/replication/notices/notices.h"
#include "tally.h"
#include "travellers.h"
#include "tries.h"
#include "watch/alerts/reading.h"
#include "watch/metrics/scrape.h"

struct travellers {
	struct tally *tally;
	struct traffic *traffic;
	struct face_counts *faces; /* of stopped travellers who have no known id */
	int64_t began_ms, boot_ms; /* by the wall clock at the start */
	pthread_mutex_t lock;      /* of what follows; taken before those of tally and traffic */
	struct policy_ref *_Atomic policy; /* the last one that was looked at */
	uint64_t policy_sum;
	struct transactions transactions;
};

static const struct rpc *const rpcs[] = {NULL};

/* Returns the steady time of traffic.h. */
static int64_t travellers_now_ms(const struct travellers *travellers)
{
	const int64_t now_ms = travellers->boot_ms + reading_uptime_ms();

	traffic_set_leap(travellers->traffic, clock_wall_ms() - now_ms);
	return now_ms;
}

static void travellers_note(void *ctx, const struct traveller *before, const struct traveller *now)
{
	const struct travellers *travellers = ctx;

	traffic_note(travellers->traffic, before, now);
}

static void travellers_count(void *ctx, const struct traveller_place *place, const char *result)
{
	struct travellers *travellers = ctx;

	tally_add(travellers->tally, place, result);
	traffic_add_final(travellers->traffic, place, result);
}

/* Empty lines, and lines with only a comment, change no policy. */
static uint64_t travellers_sum_policy(const struct policy *policy)
{
	uint64_t sum = 0;

	for (const char *line = policy_yaml(policy); *line;) {
		const size_t len = strcspn(line, "\n");

		if (!strchr("#\n", line[strspn(line, " \t\r")]))
			sum = same_request_mix(sum, bytes_checksum(line, len));
		line += len + (line[len] != '\0');
	}
	return sum;
}

int travellers_pack(struct service *service, struct arena *arena, struct bytes *out)
{
	return traffic_pack(service->travellers->traffic, travellers_now_ms(service->travellers),
			    arena, out);
}

int travellers_take(struct service *service, struct bytes packed)
{
	return traffic_take(service->travellers->traffic, packed,
			    travellers_now_ms(service->travellers));
}

static int travellers_take_notice(struct service *service, const struct roster_node *node)
{
	return travellers_take(service, node->topics[ROSTER_TRAFFIC]);
}

static int travellers_open(struct service *service)
{
	static const struct notices_topic topic = {.name = "traffic",
						   .make = travellers_pack,
						   .take = travellers_take_notice,
						   .outlasts_node = true};
	struct travellers *travellers = service->travellers = calloc(1, sizeof(*travellers));
	uint64_t origin;

	if (!travellers)
		return BM_ENOMEM;
	pthread_mutex_init(&travellers->lock, NULL);
	travellers->transactions.count = travellers_count;
	travellers->transactions.note = travellers_note;
	travellers->transactions.ctx = travellers;
	travellers->began_ms = clock_wall_ms();
	travellers->boot_ms = travellers->began_ms - reading_uptime_ms();
	travellers->policy = service_ref_policy(service);
	travellers->policy_sum = travellers_sum_policy(travellers->policy->policy);
	if (RAND_bytes((uint8_t *)&origin, sizeof(origin)) != 1)
		return BM_EINTERNAL;
	travellers->traffic = traffic_new(origin);
	if (!travellers->traffic)
		return BM_ENOMEM;
	if (service->notices)
		notices_add_topic(service, ROSTER_TRAFFIC, &topic);
	return face_counts_open(&travellers->faces) ?: tally_open(service, &travellers->tally);
}

/* A version that two persons have approved comes without a reload, and counts like one. */
void service_note_reload(struct service *service, bool has_new_certificates)
{
	struct travellers *travellers = service->travellers;
	struct policy_ref *ref;
	uint64_t sum;

	pthread_mutex_lock(&travellers->lock);
	ref = service_ref_policy(service);
	sum = ref == travellers->policy ? travellers->policy_sum
					: travellers_sum_policy(ref->policy);
	if (has_new_certificates || sum != travellers->policy_sum)
		traffic_note_reload(travellers->traffic, policy_version(ref->policy),
				    travellers_now_ms(travellers));
	travellers->policy_sum = sum;
	ref = atomic_exchange(&travellers->policy, ref);
	pthread_mutex_unlock(&travellers->lock);
	policy_unref(ref);
}

int service_traffic(struct service *service, struct arena *arena, struct traffic_table *out)
{
	struct travellers *travellers = service->travellers;
	const int64_t now_ms = travellers_now_ms(travellers),
		      span_ms = TRAFFIC_RECENT * TRAFFIC_MINUTE_MS;
	const int64_t up_ms = now_ms - travellers->began_ms;

	out->is_since_start = up_ms < span_ms;
	out->since_ms = clock_wall_ms() - (out->is_since_start ? up_ms : span_ms);
	traffic_judge(travellers->traffic, now_ms);
	return traffic_list(travellers->traffic, now_ms, arena, &out->sites);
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
	face_counts_expire(service->travellers->faces, clock_monotonic_ns());
	service_note_reload(service, false);
	traffic_judge(service->travellers->traffic, travellers_now_ms(service->travellers));
}

static void travellers_close(struct service *service)
{
	struct travellers *travellers = service->travellers;

	if (!travellers)
		return;
	travellers_expire(travellers, CLOCK_FOREVER);
	tally_close(travellers->tally);
	traffic_free(travellers->traffic);
	face_counts_close(travellers->faces);
	policy_unref(travellers->policy);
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

/* Under the lock. An office's calls are counted, but wake nobody. */
static void travellers_add_try(struct travellers *travellers, const struct service_call *call,
			       int error, const struct traveller_try *try)
{
	const struct transaction_state state = transactions_add(&travellers->transactions, try);
	const struct policy *policy = call->policy->policy;
	struct traffic_try visit;

	if (!state.serial || policy_is_office(policy, try->place.class))
		return;
	visit = tries_read_visit(call, error, try, &state);
	traffic_watch(travellers->traffic, &try->place,
		      policy_count_peers(policy, try->place.site, try->place.class), &visit);
}

/* The endpoint has no answer yet, so its tries are added in the order in which it makes them. */
static void travellers_note_call(struct service_call *call, int error)
{
	struct travellers *travellers = call->service->travellers;
	struct traveller_try try;
	enum tries_news news;
	uint64_t serial;

	/* A new policy has to be dated before the first traveller whom it stops. */
	if (call->policy && call->policy != travellers->policy)
		service_note_reload(call->service, false);
	news = tries_read(call, error, travellers->faces, &try);
	if (news == TRIES_NOTHING)
		return;
	pthread_mutex_lock(&travellers->lock);
	try.place.steady_ms = travellers_now_ms(travellers);
	if (news == TRIES_TRY)
		travellers_add_try(travellers, call, error, &try);
	else if ((serial = transactions_withdraw(&travellers->transactions, try.spot)))
		traffic_unwatch(travellers->traffic, &try.place, serial);
	pthread_mutex_unlock(&travellers->lock);
}

static int travellers_report(struct service_call *call, struct db_txn *txn, const char *month,
			     ProtobufCMessage *report)
{
	return tally_report(call->service->travellers->tally, call, txn, month, (void *)report);
}

/* All three series of a class begin together, so that shares can be computed from the start. */
static int travellers_write_totals(struct traffic *traffic, struct arena *arena, struct scrape *out)
{
	struct traffic_site *site;
	const int error = traffic_list_totals(traffic, arena, &site);

	for (; !error && site; site = site->next) {
		for (const struct traffic_class *c = site->classes; c; c = c->next) {
			metric_travellers_total(out, site->name, c->name, "FIRST_TRY",
						(double)c->first_try);
			metric_travellers_total(out, site->name, c->name, "LATER_TRY",
						(double)c->later_try);
			metric_travellers_total(out, site->name, c->name, "STOPPED",
						(double)c->stopped);
			for (const struct traffic_result *r = c->reasons; r; r = r->next)
				metric_travellers_stopped_total(out, site->name, c->name, r->name,
								(double)r->travellers);
		}
	}
	return error;
}

static void travellers_write_metrics(struct service *service, struct scrape *out)
{
	struct arena arena = {0};
	struct traffic_table table;
	const int uncounted = travellers_write_totals(service->travellers->traffic, &arena, out);
	const int error = service_traffic(service, &arena, &table);

	for (const struct traffic_site *site = error ? NULL : table.sites; site;
	     site = site->next) {
		for (const struct traffic_stop *stop = site->stops; stop; stop = stop->next)
			metric_gates_refuse(out, site->name, stop->class, stop->reason, 1);
	}
	if (uncounted || error)
		log_error("travellers_not_counted", "reason=%s",
			  bm_error_reason(uncounted ?: error));
	arena_deinit(&arena);
}

const struct feature travellers_feature = {
	.rpcs = rpcs,
	.open = travellers_open,
	.tick = travellers_tick,
	.close = travellers_close,
	.call_ends = travellers_note_call,
	.month_report = travellers_report,
	.write_metrics = travellers_write_metrics,
};
