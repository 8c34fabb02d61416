/* PromoteStandby: begins a new epoch, and answers once the old leader knows or cannot be reached.
 */

#include "base/clock.h"
#include "base/log.h"
#include "base/utc.h"
#include "pair.h"
#include "place.h"

struct promotion {
	struct changes_place head;
	struct follow_state before;
	struct peer_state peer;
	int doubt; /* why it needs force; else 0 */
	int64_t at_ms;
	Biomatch__V1__ChangePlace place;
	Google__Protobuf__Timestamp in_step;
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

static int promote_refuse(struct service_call *call, const struct promotion *promotion)
{
	const char *cause = promotion->doubt == BM_EPRUNED ? "its leader has pruned what it lacks"
			    : promotion->doubt == BM_EDIVERGED ? "it has diverged from its leader"
			    : promotion->doubt == BM_EWENTBACK ? "its store went back"
							       : "it is stale";
	char room[UTC_SIZE];

	return call_failf(call, BM_EBEHIND, NULL,
			  "%s (%s); last in step: %s; --force accepts the loss%s%s", cause,
			  bm_error_reason(promotion->doubt),
			  promote_time(promotion->before.in_step_ms, room),
			  *promotion->peer.history ? "; " : "", promotion->peer.history);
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
	error = changes_raise_epoch(txn, call->service->options.keys, promotion->at_ms);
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
	promotion->doubt = promotion->before.refusal ? promotion->before.refusal
						     : writer_may_take_over(writer);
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
