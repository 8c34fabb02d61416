#include "allow.h"

#include "implied.h"
#include "policy/members.h"

static int allow_explain(struct service_call *call, enum policy_operation operation)
{
	const struct policy *policy = call->policy->policy;
	const struct policy_purpose *purpose = policy_find(policy, call->request.purpose);
	const char *name = policy_operation_name(operation);

	if (!policy_has_operation(purpose, operation))
		return call_failf(call, BM_EDENIED, NULL, "it lacks the operation %s", name);
	if (policy_decide(policy, call->client.uri, purpose->name, operation, NULL, &purpose))
		return call_failf(call, BM_EDENIED, NULL,
				  "it gives the operation %s to other classes or suppliers", name);
	return call_failf(call, BM_EDENIED, NULL,
			  "it has the operation %s only for other galleries", name);
}

static int allow_explain_peer(struct service_call *call)
{
	return call_fail(call, BM_EPEER, NULL,
			 policy_why_unlisted(call->policy->policy, call->client.uri));
}

int allow_operation(struct service_call *call, enum policy_operation operation, const char *gallery)
{
	int error = policy_decide(call->policy->policy, call->client.uri, call->request.purpose,
				  operation, gallery, &call->purpose);

	if (error)
		error = call_deny(call, error);
	if (error == BM_EPEER)
		return allow_explain_peer(call);
	return error == BM_EDENIED ? allow_explain(call, operation) : error;
}

/* Operations that go through a whole gallery or log are bulk work under any purpose. */
static enum batch_priority allow_priority(const struct service_call *call)
{
	const uint32_t long_ones = 1u << POLICY_LIST | 1u << POLICY_AUDIT | 1u << POLICY_REPORT |
				   1u << POLICY_DUPLICATES | 1u << POLICY_CALIBRATE |
				   1u << POLICY_BACKUP | 1u << POLICY_HISTORY;

	return long_ones >> call->rpc->operation & 1 ? BATCH_BULK : call->purpose->priority;
}

int call_allow(struct service_call *call, const char *purpose, const char *gallery)
{
	struct call_request *request = &call->request;
	int error = call_check_text(call, "purpose", purpose, 0, 64);

	if (error)
		return error;
	request->purpose = implied_is_open(purpose) ? "" : purpose;
	if (gallery) {
		assert(request->n_galleries < CALL_MAX_GALLERIES);
		request->galleries[request->n_galleries++] = gallery;
	}
	if (!*request->purpose)
		return implied_refuse(call);
	error = allow_operation(
		call, implied_operation(call, policy_find(call->policy->policy, purpose)), gallery);
	if (error == BM_EDENIED)
		implied_name_classes(call);
	if (error)
		return error;
	call->item.priority = allow_priority(call);
	if (call->rpc->shared)
		return call->stays_local ? call_may_read(call) : call_may_change(call);
	return gallery && !call->rpc->apply ? call_may_read(call) : 0;
}

int call_allow_subject(struct service_call *call, const char *purpose, const char *gallery,
		       const char *subject)
{
	call->request.subject = subject;
	return call_allow(call, purpose, gallery);
}
