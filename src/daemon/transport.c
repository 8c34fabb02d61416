/* Joins a call of the transport to a call of the service. */
#include <stdlib.h>
#include <string.h>

#include "daemon.h"
#include "officers.h"
#include "policy/policy.h"
#include "service/certificates.h"
#include "service/roll.h"
#include "watch/metrics/metrics.h"

/*
 * Made in open, freed in close: the transport's last callback, which comes after
 * the service has finished.
 */
struct joint {
	struct net_call *net;
	const struct service *service;
	struct service_call *call;
};

static void transport_send_message(void *ctx, uint8_t *data, size_t len)
{
	net_call_send(((struct joint *)ctx)->net, data, len);
}

static void transport_finish(void *ctx, enum grpc_status status, const char *message,
			     struct bytes details)
{
	const struct joint *joint = ctx;
	const struct net_status end = {.code = status,
				       .message = message,
				       .details = details,
				       .position = service_position(joint->service),
				       .last_resort = service_last_resort(joint->service)};

	net_call_finish(joint->net, &end);
}

static bool transport_cancelled(void *ctx)
{
	return net_call_cancelled(((struct joint *)ctx)->net);
}

/* The policy is checked for every call; this refuses endpoints that it would deny all calls. */
static bool transport_admit(void *ctx, const struct net_peer *peer)
{
	return service_admits(((const struct transport *)ctx)->service, peer->uri);
}

static void transport_note_connection(void *ctx, const struct net_peer *peer, bool began)
{
	struct policy_endpoint endpoint;

	if (!policy_endpoint_parse(peer->uri, &endpoint))
		metrics_move(((const struct transport *)ctx)->metrics, METRICS_ESTATE_CONNECTIONS,
			     (const char *[]){endpoint.site, endpoint.class}, began ? 1 : -1);
	service_note_connection(
		((const struct transport *)ctx)->service, peer->uri,
		&(struct sighted){peer->not_after_ms, peer->lifetime_ms, *peer->person != 0},
		began);
	if (!*peer->person)
		service_note_certificate(((const struct transport *)ctx)->service,
					 peer->certificate, peer->uri, began);
}

static bool transport_keeps(void *ctx, const struct net_peer *peer)
{
	return service_keeps_connection(((const struct transport *)ctx)->service, peer->uri);
}

static int transport_open_call(void *ctx, struct net_call *net, const char *path,
			       size_t *max_message, void **state)
{
	struct joint *joint = malloc(sizeof(*joint));
	const struct service_sink sink = {joint, transport_send_message, transport_finish,
					  transport_cancelled};
	const struct net_peer *from = net_call_peer(net);
	const struct service_peer peer = {
		.uri = from->uri,
		.person = *from->person ? from->person : NULL,
		.title = from->title,
		.staff_id = from->staff_id,
		.impersonal = from->impersonal,
		.serial = from->serial,
		.traceparent = net_call_traceparent(net),
		.version = net_call_version(net),
		.deadline_ns = net_call_deadline(net),
		.at_least = net_call_at_least(net),
		.is_unary = net_call_is_unary(net),
		.json_limit = net_call_is_json(net) ? *max_message : 0,
		.charset = net_call_charset(net),
	};
	const struct transport *transport = ctx;
	int error;

	if (!joint)
		return BM_ENOMEM;
	joint->net = net;
	joint->service = transport->service;
	error = service_call_open(transport->service, path, &peer, &sink, &joint->call);
	if (error) {
		free(joint);
		return error;
	}
	if (service_call_only_waits(joint->call))
		net_call_set_waiting(net);
	if (service_call_takes_messages(joint->call))
		net_call_set_streaming(net);
	*state = joint;
	return 0;
}

static int transport_open_officers_call(void *ctx, struct net_call *net, const char *path,
					size_t *max_message, void **state)
{
	return officers_may_call(path, max_message)
		       ? transport_open_call(ctx, net, path, max_message, state)
		       : BM_EUNIMPL;
}

static void transport_take_message(void *ctx, void *state, uint8_t *data, size_t len)
{
	(void)ctx;
	service_call_message(((struct joint *)state)->call, data, len);
}

static void transport_half_close(void *ctx, void *state)
{
	(void)ctx;
	service_call_half_close(((struct joint *)state)->call);
}

static void transport_sent(void *ctx, void *state)
{
	(void)ctx;
	service_call_sent(((struct joint *)state)->call);
}

static void transport_cancel(void *ctx, void *state)
{
	(void)ctx;
	service_call_cancel(((struct joint *)state)->call);
}

static void transport_close_call(void *ctx, void *state)
{
	struct joint *joint = state;

	(void)ctx;
	service_call_release(joint->call);
	free(joint);
}

struct net_handler transport_handler(struct transport *transport)
{
	return (struct net_handler){
		.ctx = transport,
		.admit = transport_admit,
		.connection = transport_note_connection,
		.keeps = transport_keeps,
		.open = transport_open_call,
		.message = transport_take_message,
		.half_close = transport_half_close,
		.sent = transport_sent,
		.cancel = transport_cancel,
		.close = transport_close_call,
	};
}

struct net_handler transport_officers_handler(struct transport *transport)
{
	struct net_handler handler = transport_handler(transport);

	handler.open = transport_open_officers_call;
	return handler;
}
