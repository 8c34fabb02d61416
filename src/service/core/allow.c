#include "allow.h"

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

int allow_operation(struct service_call *call, enum policy_operation operation, const char *gallery)
{
	int error = policy_decide(call->policy->policy, call->client.uri, call->request.purpose,
				  operation, gallery, &call->purpose);

	if (error)
		error = call_deny(call, error);
	return error == BM_EDENIED ? allow_explain(call, operation) : error;
}
