#include "liveness.h"

#include "face/pack/pack.h"
#include "watch/metrics/metrics.h"

bool liveness_is_judged(const struct service_call *call, const struct probe *probe)
{
	return probe->role == PROBE_CAPTURE && call->purpose->pad != POLICY_PAD_OFF;
}

bool liveness_is_required(const struct service_call *call, const struct probe *probe)
{
	return liveness_is_judged(call, probe) && call->purpose->pad != POLICY_PAD_RECORD;
}

/* Analyse decides nothing: it says what it saw. A frame of Walk shows other people, too. */
static bool liveness_rejects(const struct service_call *call)
{
	return call->purpose->pad == POLICY_PAD_REJECT && call->rpc->operation != POLICY_ANALYSE &&
	       call->rpc->operation != POLICY_WALK;
}

/* The head has to fill a portrait. Analyse would otherwise ask to step back and to come closer in
 * turn. */
static double liveness_least_room(const struct service_call *call)
{
	return call->purpose->portrait && call->rpc->operation == POLICY_ANALYSE
		       ? 0
		       : call->purpose->pad_room;
}

int liveness_check(struct service_call *call, struct probe *probe)
{
	const struct face_report *report = probe->report;

	if (!liveness_is_judged(call, probe))
		return 0;
	probe->pad_threshold =
		(float)policy_pad_threshold(call->policy->policy, call->purpose, call->client.uri);
	if (!pack_has_room(call->pack, report->room, liveness_least_room(call)))
		probe->liveness = LIVENESS_NO_ROOM;
	else
		probe->liveness =
			report->liveness >= probe->pad_threshold ? LIVENESS_LIVE : LIVENESS_ATTACK;
	if (probe->finding || probe->liveness == LIVENESS_LIVE ||
	    !liveness_is_required(call, probe))
		return 0;
	probe->finding = probe->liveness == LIVENESS_ATTACK ? BM_EATTACK : BM_ENOROOM;
	if (probe->finding == BM_EATTACK && liveness_rejects(call))
		return call_fail(call, BM_EATTACK, probe->field, NULL);
	return 0;
}

void liveness_count(const struct service_call *call, const struct probe *probe)
{
	static const char *const results[] = {[LIVENESS_NO_ROOM] = "too_close",
					      [LIVENESS_LIVE] = "live",
					      [LIVENESS_ATTACK] = "attack"};
	static const char *const modes[] = {[POLICY_PAD_REFER] = "refer",
					    [POLICY_PAD_REJECT] = "reject",
					    [POLICY_PAD_RECORD] = "record"};
	struct metrics *metrics = call->service->options.metrics;
	const struct probe *least = probe_least_live(probe);
	struct policy_endpoint endpoint;
	const char *supplier;

	/* A face that is too small, cut off or one of several is referred for that. */
	if (!least->liveness || least->report->finding ||
	    policy_endpoint_parse(call->client.uri, &endpoint))
		return;
	supplier = policy_supplier(call->policy->policy, call->client.uri);
	if (!*supplier)
		supplier = "none";
	metrics_add(metrics, METRICS_LIVENESS,
		    (const char *[]){results[least->liveness], modes[call->purpose->pad],
				     endpoint.class, supplier},
		    1);
	if (least->liveness != LIVENESS_NO_ROOM)
		metrics_observe_share(metrics, METRICS_LIVENESS_SCORE,
				      (const char *[]){endpoint.class, supplier},
				      (double)least->report->liveness);
}

int liveness_report(struct service_call *call, const struct probe *probe,
		    Biomatch__V1__Liveness **out)
{
	const struct probe *least = probe_least_live(probe);
	Biomatch__V1__Liveness *told;

	if (!least->liveness)
		return 0;
	*out = told = call_message(call, &biomatch__v1__liveness__descriptor);
	if (!told)
		return BM_ENOMEM;
	told->live = least->liveness == LIVENESS_LIVE;
	told->too_close = least->liveness == LIVENESS_NO_ROOM;
	told->room = least->report->room;
	if (!call->purpose->raw_scores || told->too_close)
		return 0;
	told->raw = call_message(call, &biomatch__v1__raw_liveness__descriptor);
	if (!told->raw)
		return BM_ENOMEM;
	told->raw->score = least->report->liveness;
	told->raw->threshold = least->pad_threshold;
	return 0;
}
