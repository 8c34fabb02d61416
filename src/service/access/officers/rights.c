/*
 * ListRights. Without it, the officers' page could learn its rights only from denials, and each
 * would be counted and logged.
 */
#include <string.h>

#include "biomatch/v1/officer_service.pb-c.h"
#include "service/core/call.h"
#include "store/gallery/gallery.h"

#define RIGHTS_PURPOSES   8
#define RIGHTS_OPERATIONS (8 * sizeof(((struct policy_purpose *)NULL)->operations))

static int rights_prepare(struct service_call *call)
{
	const Biomatch__V1__ListRightsRequest *request = CALL_REQUEST(call, ListRights);
	int error = 0;

	if (!request->n_purposes || request->n_purposes > RIGHTS_PURPOSES)
		return call_failf(call, BM_EINVAL, "purposes", "name 1 to %d purposes",
				  RIGHTS_PURPOSES);
	for (size_t i = 0; !error && i < request->n_purposes; i++)
		error = call_check_text(call, "purposes", request->purposes[i], 1, 64);
	if (!error && !policy_admits(call->policy->policy, call->client.uri))
		error = BM_EPEER;
	return error;
}

/* Appends a copy of a name. The list doubles whenever its length is a power of two. */
static int rights_append(struct service_call *call, const char *name, char ***list, size_t *n)
{
	if (!*n || !(*n & (*n - 1))) {
		char **longer = call_alloc(call, (2 * *n + 1) * sizeof(*longer));

		if (!longer)
			return BM_ENOMEM;
		for (size_t i = 0; i < *n; i++)
			longer[i] = (*list)[i];
		*list = longer;
	}
	(*list)[*n] = arena_strndup(&call->arena, name, strlen(name));
	return (*list)[(*n)++] ? 0 : BM_ENOMEM;
}

static int rights_add_galleries(struct service_call *call, const struct policy_purpose *purpose,
				Biomatch__V1__PurposeRights *out)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info last = {0}, next;
	size_t n;
	int error = gallery_snapshot_open(call->service->options.store, &snapshot);

	if (error)
		return error;
	while (!error) {
		error = gallery_list(snapshot, last.name, &next, 1, &n);
		if (error || !n)
			break;
		if (policy_has_gallery(purpose, next.name))
			error = rights_append(call, next.name, &out->galleries, &out->n_galleries);
		last = next;
	}
	gallery_snapshot_close(snapshot);
	return error;
}

static int rights_add_purpose(struct service_call *call, char *name,
			      Biomatch__V1__ListRightsResponse *out)
{
	const struct policy *policy = call->policy->policy;
	const struct policy_purpose *purpose;
	Biomatch__V1__PurposeRights *rights;
	int error = 0;

	if (policy_decide(policy, call->client.uri, name, POLICY_CASES, NULL, &purpose) &&
	    policy_decide(policy, call->client.uri, name, POLICY_READ, NULL, &purpose) &&
	    policy_decide(policy, call->client.uri, name, POLICY_HISTORY, NULL, &purpose))
		return 0;
	rights = call_message(call, &biomatch__v1__purpose_rights__descriptor);
	if (!rights)
		return BM_ENOMEM;
	rights->purpose = name;
	rights->senior_rank = purpose->senior_rank;
	rights->own_reviews = purpose->own_reviews;
	rights->office_of_one = purpose->office_of_one;
	rights->camera_only = purpose->pictures != POLICY_PICTURES_FILES;
	rights->finds_duplicates = purpose->max_candidates != 0;
	out->rights[out->n_rights++] = rights;
	for (unsigned i = 0; !error && i < RIGHTS_OPERATIONS; i++) {
		if (purpose->operations >> i & 1)
			error = rights_append(call, policy_operation_name((enum policy_operation)i),
					      &rights->operations, &rights->n_operations);
	}
	return error ? error : rights_add_galleries(call, purpose, rights);
}

static int rights_read(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__ListRightsRequest *request = CALL_REQUEST(call, ListRights);
	Biomatch__V1__ListRightsResponse *out =
		call_message(call, &biomatch__v1__list_rights_response__descriptor);
	struct policy_endpoint endpoint;
	int error = out ? policy_endpoint_parse(call->client.uri, &endpoint) : BM_ENOMEM;

	if (error)
		return error;
	out->site = arena_strndup(&call->arena, endpoint.site, strlen(endpoint.site));
	out->rights = call_alloc(call, request->n_purposes * sizeof(*out->rights));
	if (!out->site || !out->rights)
		return BM_ENOMEM;
	for (size_t i = 0; !error && i < request->n_purposes; i++)
		error = rights_add_purpose(call, request->purposes[i], out);
	outcome->response = &out->base;
	return error;
}

const struct rpc list_rights_rpc = {
	RPC_OF(OfficerService, ListRights),
	.operation = POLICY_CASES,
	.prepare = rights_prepare,
	.read = rights_read,
};
