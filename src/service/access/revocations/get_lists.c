/* GetRevocations: a gateway fetches the lists for its own clients. */
#include <stdlib.h>
#include <sys/param.h>

#include "biomatch/node/v1/revocation_service.pb-c.h"
#include "service/core/call.h"
#include "stored_lists.h"

#define GET_LISTS_MAX 4096

static int get_lists_prepare(struct service_call *call)
{
	const Biomatch__Node__V1__GetRevocationsRequest *request =
		CALL_REQUEST(call, GetRevocations);

	call->item.priority = BATCH_BULK;
	if (request->id.len && request->id.len != sizeof(struct crl_id))
		return call_fail(call, BM_EINVAL, "id", "an id has 20 bytes");
	return 0;
}

static int get_lists_ids(struct service_call *call, ProtobufCBinaryData *out)
{
	struct crl_id id = {{0}}, *ids = call_alloc(call, GET_LISTS_MAX * sizeof(*ids));
	size_t n = 0;

	if (!ids)
		return BM_ENOMEM;
	while (crls_next_shared(call->service->options.crls, &id)) {
		if (n == GET_LISTS_MAX)
			return BM_ETOOBIG;
		ids[n++] = id;
	}
	*out = (ProtobufCBinaryData){n * sizeof(*ids), (uint8_t *)ids};
	return 0;
}

static int get_lists_part(struct service_call *call, const void *id, size_t offset,
			  ProtobufCBinaryData *out)
{
	uint8_t *der;
	size_t len;
	const int error = crls_copy(call->service->options.crls, id, &der, &len);

	if (error)
		return error == BM_EINVAL
			       ? call_fail(call, error, "id", "no list in force has this id")
			       : error;
	offset = MIN(offset, len);
	out->len = MIN(len - offset, STORED_LISTS_PART);
	out->data = (uint8_t *)arena_strndup(&call->arena, (const char *)der + offset, out->len);
	free(der);
	return out->data ? 0 : BM_ENOMEM;
}

static int get_lists_read(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__Node__V1__GetRevocationsRequest *request =
		CALL_REQUEST(call, GetRevocations);
	Biomatch__Node__V1__GetRevocationsResponse *out =
		call_message(call, &biomatch__node__v1__get_revocations_response__descriptor);

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	if (!call->service->options.crls)
		return 0;
	return request->id.len ? get_lists_part(call, request->id.data, request->offset, &out->part)
			       : get_lists_ids(call, &out->ids);
}

const struct rpc get_revocations_rpc = {
	RPC_OF(RevocationService, GetRevocations),
	.access = ACCESS_ALL,
	.prepare = get_lists_prepare,
	.read = get_lists_read,
};
