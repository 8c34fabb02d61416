#include "ops.h"

#include <string.h>

#include "base/version.h"
#include "certificates_page.h"
#include "roll_pages.h"
#include "service/cluster.h"

static int ops_render_ready(void *ctx, FILE *out)
{
	const struct ops *ops = ctx;
	const char *reasons[OPS_REASONS];
	size_t n = ops_not_ready(ctx, reasons);
	json_t *page = ops_ready_json(ops, reasons, n);

	/* The daemon works, but with less protection. */
	if (!service_pack(ops->service)->recognisability.weights)
		page = json_page_add(page,
				     json_pack("{s:[s]}", "warnings", "NO_RECOGNISABILITY_GATE"));
	return json_page_write(page, n ? 503 : 200, out);
}

/* The answer itself is the message. */
static int ops_render_health(void *ctx, FILE *out)
{
	(void)ctx;
	return json_page_write(json_pack("{s:b,s:s}", "alive", true, "version", bm_version), 200,
			       out);
}

/* For the live page and `top`. Prometheus adds up nodes itself, so /metrics has only this one. */
static int ops_render_live(void *ctx, FILE *out)
{
	const int status = ops_render_metrics(ctx, out);

	if (status == 200)
		service_write_other_figures(((const struct ops *)ctx)->service, out);
	return status;
}

static const struct console_page facts[OPS_FACTS] = {
	{.path = "/metrics",
	 .type = "text/plain; version=0.0.4; charset=utf-8",
	 .render = ops_render_metrics,
	 .any_host = true},
	{.path = "/healthz",
	 .type = "application/json",
	 .render = ops_render_health,
	 .any_host = true},
	{.path = "/readyz",
	 .type = "application/json",
	 .render = ops_render_ready,
	 .any_host = true},
	{.path = "/certificates", .type = "application/json", .render = certificates_render},
	{.path = "/status", .type = "application/json", .render = status_render},
	{.path = "/estate", .type = "application/json", .render = roll_render},
	{.path = "/live", .type = "text/plain; charset=utf-8", .render = ops_render_live},
	{.path = "/earlier", .type = "text/plain; charset=utf-8", .render = status_render_earlier},
};

int ops_open(struct ops *ops, const char *listen, const char *names, struct console **out,
	     char message[256])
{
	const struct console_options options = {
		.listen = listen,
		.names = names,
		.pages = ops->pages,
		.n_pages = OPS_FACTS + page_list(ops->pages + OPS_FACTS),
		.ctx = ops,
	};

	memcpy(ops->pages, facts, sizeof(facts));
	return console_open(&options, out, message);
}
