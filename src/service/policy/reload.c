#include "biomatch/v1/admin_service.pb-c.h"
#include "service/core/call.h"

static int reload_prepare(struct service_call *call)
{
	const Biomatch__V1__ReloadRequest *request = (const void *)call->request.message;

	return call_allow(call, request->purpose, NULL);
}

static int reload_report(struct service_call *call, struct service_reloaded *from, size_t n,
			 Biomatch__V1__ReloadResponse *out)
{
	out->parts = call_alloc(call, (n + 1) * sizeof(*out->parts));
	if (!out->parts)
		return BM_ENOMEM;
	for (; out->n_parts < n; out->n_parts++) {
		Biomatch__V1__ReloadedPart *part =
			call_message(call, &biomatch__v1__reloaded_part__descriptor);

		if (!part)
			return BM_ENOMEM;
		part->part = (char *)(uintptr_t)from[out->n_parts].part;
		part->taken = from[out->n_parts].taken;
		part->message = from[out->n_parts].message;
		part->review = from[out->n_parts].review ?: part->review;
		out->parts[out->n_parts] = part;
	}
	return 0;
}

static int reload_read(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__ReloadRequest *request = (const void *)call->request.message;
	const struct service_options *options = &call->service->options;
	Biomatch__V1__ReloadResponse *out =
		call_message(call, &biomatch__v1__reload_response__descriptor);
	struct service_reloaded *parts = call_alloc(call, SERVICE_RELOADED_MAX * sizeof(*parts));
	const struct service_reload wish = {.sender = request->force ? NULL : call->client.uri,
					    .confirms = request->confirm,
					    .stop = call_should_stop,
					    .stop_ctx = call,
					    .arena = &call->arena};
	size_t n = 0;
	int error;

	if (!out || !parts)
		return BM_ENOMEM;
	if (!options->reload)
		return BM_EUNIMPL;
	outcome->response = &out->base;
	error = options->reload(options->reload_ctx, &wish, parts, &n);
	return error ? error : reload_report(call, parts, n, out);
}

const struct rpc reload_rpc = {
	.path = "/biomatch.v1.AdminService/Reload",
	.operation = POLICY_ADMIN,
	.request = &biomatch__v1__reload_request__descriptor,
	.audit = true,
	.prepare = reload_prepare,
	.read = reload_read,
};
