#include "biomatch/v1/admin_service.pb-c.h"
#include "service/core/call.h"

static int reload_prepare(struct service_call *call)
{
	return call_allow(call, call_text(call, "purpose"), NULL);
}

/* Splits the lines in place. */
static int reload_list_options(struct service_call *call, char *lines,
			       Biomatch__V1__ReloadedPart *part)
{
	size_t n = 0;

	for (const char *at = lines; *at; at++)
		n += *at == '\n';
	part->needs_restart = call_alloc(call, (n + 1) * sizeof(*part->needs_restart));
	if (!part->needs_restart)
		return BM_ENOMEM;
	while (part->n_needs_restart < n)
		part->needs_restart[part->n_needs_restart++] = strsep(&lines, "\n");
	return 0;
}

static int reload_report(struct service_call *call, struct service_reloaded *from,
			 Biomatch__V1__ReloadedPart **out)
{
	Biomatch__V1__ReloadedPart *part = *out =
		call_message(call, &biomatch__v1__reloaded_part__descriptor);

	if (!part)
		return BM_ENOMEM;
	part->part = (char *)(uintptr_t)from->part;
	part->taken = from->taken;
	part->message = from->message;
	part->review = from->review ?: part->review;
	return from->needs_restart ? reload_list_options(call, from->needs_restart, part) : 0;
}

/* wish has only what the request says. */
static int reload_ask(struct service_call *call, struct service_reload wish,
		      Biomatch__V1__ReloadedPart ***out, size_t *n)
{
	const struct service_options *options = &call->service->options;
	struct service_reloaded *parts = call_alloc(call, SERVICE_RELOADED_MAX * sizeof(*parts));
	int error;

	*out = call_alloc(call, SERVICE_RELOADED_MAX * sizeof(**out));
	if (!parts || !*out)
		return BM_ENOMEM;
	if (!options->reload)
		return BM_EUNIMPL;
	wish.sender = call->client.uri;
	wish.serial = call->client.serial;
	wish.stop = call_should_stop;
	wish.stop_ctx = call;
	wish.arena = &call->arena;
	error = options->reload(options->reload_ctx, &wish, parts, n);
	for (size_t i = 0; !error && i < *n; i++)
		error = reload_report(call, &parts[i], &(*out)[i]);
	return error;
}

static int reload_read(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__ReloadRequest *request = CALL_REQUEST(call, Reload);
	const struct service_reload wish = {.forces = request->force, .confirms = request->confirm};
	Biomatch__V1__ReloadResponse *out =
		call_message(call, &biomatch__v1__reload_response__descriptor);

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	return reload_ask(call, wish, &out->parts, &out->n_parts);
}

static int reload_preview(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__PreviewReloadRequest *request = CALL_REQUEST(call, PreviewReload);
	const struct service_reload wish = {
		.forces = request->force, .confirms = request->confirm, .is_dry_run = true};
	Biomatch__V1__PreviewReloadResponse *out =
		call_message(call, &biomatch__v1__preview_reload_response__descriptor);

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	return reload_ask(call, wish, &out->parts, &out->n_parts);
}

const struct rpc reload_rpc = {
	RPC_OF(AdminService, Reload), .operation = POLICY_ADMIN, .audit = true,
	.prepare = reload_prepare,    .read = reload_read,
};

const struct rpc preview_reload_rpc = {
	RPC_OF(AdminService, PreviewReload),
	.operation = POLICY_ADMIN,
	.prepare = reload_prepare,
	.read = reload_preview,
};
