/* ExtendOutage: an administrator lets this daemon answer for longer without its log or leader. */
#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "outage.h"
#include "service/core/times.h"

#define EXTEND_MAX_HOURS 12
#define EXTEND_HOUR_MS   3600000

struct extension {
	uint32_t max_age_ms;
	struct writer_contact outage;
	Biomatch__V1__ExtendOutageResponse out;
};

static int extend_prepare(struct service_call *call)
{
	const Biomatch__V1__ExtendOutageRequest *request = CALL_REQUEST(call, ExtendOutage);
	const int error = call_allow(call, request->purpose, NULL);

	if (error)
		return error;
	if (!request->hours || request->hours > EXTEND_MAX_HOURS)
		return call_failf(call, BM_EINVAL, "hours", "hours is %u; it must be from 1 to %d",
				  request->hours, EXTEND_MAX_HOURS);
	((struct extension *)call->state)->max_age_ms = request->hours * EXTEND_HOUR_MS;
	return 0;
}

static int extend_check(struct service_call *call, const struct extension *extension)
{
	const struct writer_contact *outage = &extension->outage;

	if (!outage->is_cut_off)
		return call_fail(call, BM_EINVAL, NULL,
				 "this daemon is not cut off, so there is nothing to extend");
	if (!outage->is_known)
		return call_fail(call, BM_EINVAL, NULL,
				 "this store is new, restored or incomplete, and must catch up "
				 "first; use another daemon");
	if (outage->age_ms >= extension->max_age_ms)
		return call_failf(call, BM_EINVAL, "hours",
				  "they count from the last contact, which was %.1f hours ago; "
				  "name more, up to %d",
				  (double)outage->age_ms / EXTEND_HOUR_MS, EXTEND_MAX_HOURS);
	return 0;
}

static int extend_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const struct writer *writer = call->service->options.writer;
	struct extension *extension = call->state;
	Biomatch__V1__ExtendOutageResponse *out = &extension->out;
	int64_t since_ms;
	int error;

	extension->outage = writer_contact(writer);
	error = extend_check(call, extension);
	if (error)
		return error;
	writer_store_extension(writer, txn, &extension->outage, extension->max_age_ms);
	since_ms = clock_wall_ms() - extension->outage.age_ms;
	biomatch__v1__extend_outage_response__init(out);
	out->cut_off_since = time_to_wire(call, since_ms);
	out->answers_until = time_to_wire(
		call, since_ms + MAX(extension->max_age_ms, extension->outage.max_age_ms));
	outcome->response = &out->base;
	return out->cut_off_since && out->answers_until ? txn->error : BM_ENOMEM;
}

void extend_add_to_entry(struct service_call *call)
{
	const struct extension *extension = call->state;

	call->entry->cut_off_since = extension->out.cut_off_since;
	call->entry->answers_until = extension->out.answers_until;
}

static void extend_settle(struct service_call *call)
{
	const struct extension *extension = call->state;

	writer_extend(call->service->options.writer, &extension->outage, extension->max_age_ms);
	log_warning("outage_extended", "by=%s hours=%u", call->client.uri,
		    extension->max_age_ms / EXTEND_HOUR_MS);
}

const struct rpc extend_outage_rpc = {
	RPC_OF(AdminService, ExtendOutage),
	.operation = POLICY_ADMIN,
	.state_size = sizeof(struct extension),
	.audit = true,
	.prepare = extend_prepare,
	.apply = extend_apply,
	.settle = extend_settle,
};
