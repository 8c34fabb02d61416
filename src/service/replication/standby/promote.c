/* PromoteStandby: begins a new epoch, and answers once the old leader knows or cannot be reached.
 */

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/utc.h"
#include "pair.h"
#include "place.h"
#include "store/audit/fork.h"

/*
 * A handover counts for so long. A standby that is cut off does not notice that its leader is back,
 * so an older handover proves nothing.
 */
#define PROMOTE_HANDOVER_MS (5 * PROMOTE_MINUTE_MS)
#define PROMOTE_MINUTE_MS   INT64_C(60000)

struct promotion {
	struct changes_place head;
	struct follow_state before;
	struct peer_state peer;
	int doubt;                   /* why it needs force; else 0 */
	struct audit_replay_due due; /* after the promotion */
	int64_t at_ms;
	Biomatch__V1__ChangePlace place;
	Google__Protobuf__Timestamp in_step, lost_since;
};

static int promote_prepare(struct service_call *call)
{
	const Biomatch__V1__PromoteStandbyRequest *request = CALL_REQUEST(call, PromoteStandby);
	int error = call_allow(call, request->purpose, NULL);

	return error ? error : call_check_request_id(call, request->request_id);
}

/* The time in UTC, or "never" for 0. */
static const char *promote_time(int64_t ms, char room[UTC_SIZE])
{
	return ms ? utc_format_time(ms / 1000, room) : "never";
}

/* Returns why the daemon may lack changes that its leader has acknowledged, or 0. */
static int promote_find_doubt(const struct writer *writer, const struct follow_state *follow)
{
	const int64_t age_ms = llabs(clock_latest_ms() - follow->handover_ms);

	if (follow->refusal)
		return follow->refusal;
	if (writer_may_change(writer) == BM_EWENTBACK)
		return BM_EWENTBACK;
	return follow->handover_ms && age_ms <= PROMOTE_HANDOVER_MS ? 0 : BM_EBEHIND;
}

/*
 * Returns the time from which changes may be missing, or 0 if it is not known. That is the time of
 * the last change here, because the leader has dated its audit entries by the same clock. The time
 * "in step" is by this machine's clock, and too late by the delay of the link.
 */
static int64_t promote_find_loss(struct db_txn *txn, const struct promotion *promotion)
{
	const bool may_have_forked =
		promotion->doubt == BM_EDIVERGED || promotion->doubt == BM_EWENTBACK;
	const int64_t in_step_ms = promotion->before.in_step_ms;
	struct changes_entry last;
	struct rank_side own;

	/* After changes of its own, a store does not know where it has left its peer's history. */
	if (rank_read_own(txn, &own) || (may_have_forked && !own.followed))
		return 0;
	if (!changes_get(txn, own.head.sequence, &last))
		return last.time_ms;
	/* The log of an idle register has been pruned to its end. */
	return in_step_ms ? in_step_ms - PROMOTE_MINUTE_MS : 0;
}

static const char *promote_cause(const struct promotion *promotion)
{
	switch (promotion->doubt) {
	case BM_EPRUNED:
		return "it is too far behind (CHANGES_PRUNED)";
	case BM_EDIVERGED:
		return "it has diverged (CHANGES_DIVERGED)";
	case BM_EWENTBACK:
		return "its store went back (STORE_WENT_BACK)";
	default:
		if (promotion->before.knows_lag && !promotion->before.is_leaderless)
			return "its leader still runs, so stop that first";
		return promotion->before.handover_ms ? "its leader's handover is too old"
						     : "its leader has not handed over";
	}
}

/* Clients keep 255 bytes of a message, so the history comes without its numbers. */
static int promote_refuse(struct service_call *call, const struct promotion *promotion)
{
	const struct writer *writer = call->service->options.writer;
	const int64_t left_ms = writer_may_read(writer) ? 0 : writer_reads_left_ms(writer);
	const int64_t since_ms = promotion->due.since_ms;
	const bool in_minutes = left_ms >= 2 * PROMOTE_MINUTE_MS;
	const char *history = promotion->peer.history, *numbers = strstr(history, " (");
	char room[UTC_SIZE], gates[64] = "no gate verifies here";

	if (left_ms)
		snprintf(gates, sizeof(gates), "gates verify here for %lld more %s",
			 (long long)(left_ms / (in_minutes ? PROMOTE_MINUTE_MS : 1000)),
			 in_minutes ? "minutes" : "seconds");
	return call_failf(
		call, BM_EBEHIND, NULL,
		"%s; erasures and enrolments since %s may be missing; %s; --force accepts "
		"this%s%.*s",
		promote_cause(promotion),
		since_ms ? promote_time(since_ms, room) : "an unknown time", gates,
		*history ? "; " : "", numbers ? (int)(numbers - history) : PEER_HISTORY_LEN,
		history);
}

static int promote_store(struct service_call *call, struct db_txn *txn, struct promotion *promotion)
{
	const struct changes_standing standing = {.promoted_ms = promotion->at_ms,
						  .was_followed =
							  changes_standing(txn).was_followed};
	int error;

	changes_set_role(txn, CHANGES_PROMOTED);
	changes_set_standing(txn, &standing);
	changes_set_origin(
		txn, &(struct changes_origin){.promoter = pair_identity(call->service->pair)});
	if (promotion->doubt)
		audit_set_replay_due(txn, promotion->due);
	error = changes_set_handover(txn, 0)
			?: changes_raise_epoch(txn, call->service->options.keys, promotion->at_ms);
	return error ? error : changes_head(txn, &promotion->head);
}

static int promote_answer(struct service_call *call, struct promotion *promotion,
			  struct outcome *outcome)
{
	Biomatch__V1__PromoteStandbyResponse *out =
		call_message(call, &biomatch__v1__promote_standby_response__descriptor);

	if (!out)
		return BM_ENOMEM;
	place_to_wire(&promotion->head, &promotion->place);
	out->head = &promotion->place;
	google__protobuf__timestamp__init(&promotion->in_step);
	wire_set_time(&promotion->in_step, promotion->before.in_step_ms);
	out->in_step_at = promotion->before.in_step_ms ? &promotion->in_step : NULL;
	if (!promotion->peer.is_leaderless)
		out->history = promotion->peer.history;
	out->missing_changes = promotion->before.lag;
	if (promotion->doubt)
		out->forced_despite = (char *)(uintptr_t)bm_error_reason(promotion->doubt);
	out->awaits_replay = audit_awaits_replay(promotion->due, false);
	google__protobuf__timestamp__init(&promotion->lost_since);
	wire_set_time(&promotion->lost_since, promotion->due.since_ms);
	if (out->awaits_replay && promotion->due.since_ms)
		out->lost_since = &promotion->lost_since;
	outcome->response = &out->base;
	return 0;
}

static int promote_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const Biomatch__V1__PromoteStandbyRequest *request = CALL_REQUEST(call, PromoteStandby);
	const struct writer *writer = call->service->options.writer;
	struct promotion *promotion = call->state;
	int error;

	if (writer_role(writer) == WRITER_STARTING)
		return BM_EUNSETTLED;
	if (writer_claims_lead(writer))
		return call_fail(call, BM_EEXISTS, NULL, "this daemon leads already");
	if (writer_may_change(writer) == BM_ESUPERSEDED)
		return BM_ESUPERSEDED;
	promotion->at_ms = clock_wall_ms();
	promotion->before = pair_look(call->service->pair);
	promotion->peer = service_peer_state(call->service);
	promotion->doubt = promote_find_doubt(writer, &promotion->before);
	promotion->due = audit_replay_due(txn);
	if (promotion->doubt)
		promotion->due =
			audit_add_promotion(promotion->due, promote_find_loss(txn, promotion));
	if (promotion->doubt && !request->force)
		return promote_refuse(call, promotion);
	error = promote_store(call, txn, promotion);
	return error ? error : promote_answer(call, promotion, outcome);
}

static void promote_settle(struct service_call *call)
{
	const struct promotion *promotion = call->state;
	char room[UTC_SIZE];

	if (call->job.repeated)
		return;
	log_notice("promoted", "by=%s epoch=%llu in_step=%s forced_despite=%s", call->client.uri,
		   (unsigned long long)promotion->head.epoch,
		   promote_time(promotion->before.in_step_ms, room),
		   promotion->doubt ? bm_error_reason(promotion->doubt) : "");
	pair_promote(call->service->pair, promotion->at_ms);
}

const struct rpc promote_standby_rpc = {
	RPC_OF(AdminService, PromoteStandby),
	.operation = POLICY_PROMOTE,
	.state_size = sizeof(struct promotion),
	.audit = true,
	.prepare = promote_prepare,
	.apply = promote_apply,
	.settle = promote_settle,
	.defer = pair_await,
};
