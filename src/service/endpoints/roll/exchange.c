/*
 * An endpoint connects to any one daemon, so a standby calls its leader every few seconds. A call
 * carries sightings both ways, because a leader need not know its standby's address. The nodes of a
 * cluster post theirs as a notice instead. A pair's call also carries the last hour's travellers.
 */
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/steady.h"
#include "base/ticker.h"
#include "net/client/lasting.h"
#include "roll_state.h"
#include "service/endpoints/travellers/travellers.h"
#include "service/replication/notices/notices.h"

#define EXCHANGE_EVERY_MS (SIGHTINGS_LEASE_MS / 4)
/* A denial leaves an entry in the peer's audit log, and does not pass by itself. */
#define EXCHANGE_DENIED_MS 60000
#define EXCHANGE_MEMORY    ((size_t)16 << 20)

struct roll_peer {
	struct service *service;
	struct biomatch_options options;
	struct ticker ticker;
	atomic_bool is_heard;

	/* The thread's own. */
	struct biomatch_client *client; /* NULL until its files could be read */
	struct arena arena;
	bool has_complained;
	char why[BIOMATCH_MESSAGE_MAX];
};

static int exchange_prepare(struct service_call *call)
{
	return call_allow(call, call_text(call, "purpose"), NULL);
}

static int exchange_add_traffic(struct service *service, struct arena *arena,
				Biomatch__Node__V1__Sightings *to)
{
	struct bytes packed = {0};
	const int error = travellers_pack(service, arena, &packed);

	to->traffic = (ProtobufCBinaryData){packed.len, (uint8_t *)(uintptr_t)packed.data};
	return error;
}

static int exchange_merge(struct service *service, const Biomatch__Node__V1__Sightings *theirs)
{
	return sightings_merge(service->roll->sightings, theirs->list, theirs->n_list)
		       ?: travellers_take(service, (struct bytes){theirs->traffic.data,
								  theirs->traffic.len});
}

static int exchange_answer(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__Node__V1__Sightings *request = CALL_REQUEST(call, ExchangeAsNode);
	Biomatch__Node__V1__Sightings *out = call_message(call, request->base.descriptor);
	struct sightings *own = call->service->roll->sightings;
	int error;

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	/* This is the only regular call that a leader gets from its standby. */
	steady_hear(request->sent_ms);
	issued_refresh(call->service);
	error = sightings_list(own, request->skip, &call->arena, &out->list, &out->n_list);
	if (!error && !request->skip)
		error = exchange_add_traffic(call->service, &call->arena, out);
	return error ? error : exchange_merge(call->service, request);
}

const struct rpc exchange_as_node_rpc = {
	RPC_OF(NodeService, ExchangeAsNode),
	.operation = POLICY_SHARE,
	.prepare = exchange_prepare,
	.read = exchange_answer,
};

const struct rpc exchange_as_standby_rpc = {
	RPC_OF(NodeService, ExchangeAsStandby),
	.operation = POLICY_FOLLOW,
	.prepare = exchange_prepare,
	.read = exchange_answer,
};

static int exchange_call(struct roll_peer *peer, Biomatch__Node__V1__Sightings *request,
			 ProtobufCMessage **reply)
{
	const struct rpc *rpc = &exchange_as_standby_rpc;
	struct biomatch_status status = {0};
	int error;

	request->purpose = (char *)(uintptr_t)peer->service->options.leader.purpose;
	biomatch_client_set_wake(peer->client, peer->ticker.stop_fd);
	error = biomatch_client_call(peer->client, rpc->path, &request->base, rpc->request,
				     SIGHTINGS_LEASE_MS, &peer->arena, reply, &status);
	if (!error && *reply)
		return 0;
	snprintf(peer->why, sizeof(peer->why), "%s",
		 error ? biomatch_client_error(peer->client) : status.message);
	if (status.code == GRPC_PERMISSION_DENIED || status.code == GRPC_UNAUTHENTICATED)
		return BM_EDENIED;
	return error ? error : BM_ENET;
}

static int exchange_page(struct roll_peer *peer, uint32_t skip, bool *has_more)
{
	Biomatch__Node__V1__Sightings request = BIOMATCH__NODE__V1__SIGHTINGS__INIT;
	struct sightings *own = peer->service->roll->sightings;
	const Biomatch__Node__V1__Sightings *theirs;
	ProtobufCMessage *reply = NULL;
	int error = sightings_list(own, skip, &peer->arena, &request.list, &request.n_list);

	request.skip = skip;
	request.sent_ms = steady_vouch();
	if (!error && !skip)
		error = exchange_add_traffic(peer->service, &peer->arena, &request);
	if (!error)
		error = exchange_call(peer, &request, &reply);
	if (error)
		return error;
	theirs = WIRE_AS(Biomatch__Node__V1__Sightings, reply);
	*has_more = request.n_list == SIGHTINGS_PAGE || theirs->n_list == SIGHTINGS_PAGE;
	return exchange_merge(peer->service, theirs);
}

static int exchange_all(struct roll_peer *peer)
{
	bool has_more = true;
	int error;

	*peer->why = '\0';
	issued_refresh(peer->service);
	error = peer->client ? 0 : biomatch_client_open(&peer->options, &peer->client, peer->why);
	for (uint32_t skip = 0; !error && has_more; skip += SIGHTINGS_PAGE) {
		error = exchange_page(peer, skip, &has_more);
		arena_reset(&peer->arena);
	}
	return error;
}

static bool exchange_is_needed(struct service *service)
{
	struct policy_ref *ref = service_ref_policy(service);
	const bool has_estate = policy_has_estate(ref->policy);

	policy_unref(ref);
	return has_estate;
}

static bool exchange_has_traffic(struct roll_peer *peer)
{
	struct bytes packed;
	const bool has = !travellers_pack(peer->service, &peer->arena, &packed) && packed.len;

	arena_reset(&peer->arena);
	return has;
}

static void exchange_turn(void *ctx)
{
	struct roll_peer *peer = ctx;
	const bool has_news = exchange_is_needed(peer->service) || exchange_has_traffic(peer);
	const int error = has_news ? exchange_all(peer) : 0;

	atomic_store(&peer->is_heard, !error);
	if (error && error != BM_ECANCELLED && !peer->has_complained)
		log_notice("estate_not_exchanged", "target=%s reason=%s", peer->options.target,
			   *peer->why ? peer->why : bm_error_text(error));
	peer->has_complained = error != 0;
	if (error && peer->client)
		client_reset(peer->client);
	peer->ticker.pause_ms = error == BM_EDENIED ? EXCHANGE_DENIED_MS : EXCHANGE_EVERY_MS;
}

static int exchange_make_notice(struct service *service, struct arena *arena, struct bytes *out)
{
	Biomatch__Node__V1__Sightings all = BIOMATCH__NODE__V1__SIGHTINGS__INIT;
	uint8_t *packed;

	if (exchange_is_needed(service)) {
		issued_refresh(service);
		if (sightings_list_steady(service->roll->sightings, arena, &all.list, &all.n_list))
			return BM_ENOMEM;
	}
	packed = arena_alloc(arena, protobuf_c_message_get_packed_size(&all.base) + 1);
	if (packed)
		*out = (struct bytes){packed, protobuf_c_message_pack(&all.base, packed)};
	return packed ? 0 : BM_ENOMEM;
}

/* A node's endpoints count as connected for as long as its notices are fresh. */
static int exchange_take_notice(struct service *service, const struct roster_node *node)
{
	const int64_t lease_ms = roster_fresh_ms(node);
	const int64_t seen_ms = clock_wall_ms() - (SHAREDLOG_SILENT_MS - lease_ms);
	ProtobufCMessage *message = NULL;
	struct arena arena = {0};
	int error = wire_unpack_trusted(&biomatch__node__v1__sightings__descriptor, &arena,
					node->topics[ROSTER_SIGHTINGS], &message);
	const Biomatch__Node__V1__Sightings *all = (const void *)message;

	for (size_t i = 0; !error && i < all->n_list; i++) {
		if (all->list[i]->lease_ms) {
			all->list[i]->lease_ms = (uint32_t)lease_ms;
			all->list[i]->seen_ms = seen_ms;
		}
		error = sightings_merge(service->roll->sightings, &all->list[i], 1);
	}
	arena_deinit(&arena);
	return error;
}

int exchange_start(struct service *service)
{
	static const struct notices_topic topic = {
		.name = "sightings", .make = exchange_make_notice, .take = exchange_take_notice};
	const struct service_leader *leader = &service->options.leader;
	struct roll_peer *peer;

	if (service->notices)
		notices_add_topic(service, ROSTER_SIGHTINGS, &topic);
	if (!leader->target)
		return 0;
	peer = service->roll->peer = calloc(1, sizeof(*peer));
	if (!peer)
		return BM_ENOMEM;
	peer->service = service;
	peer->options = (struct biomatch_options){.target = leader->target,
						  .certificate = leader->certificate,
						  .private_key = leader->private_key,
						  .ca = leader->ca,
						  .server_name = leader->server_name,
						  .connect_ms = EXCHANGE_EVERY_MS};
	arena_init(&peer->arena, EXCHANGE_MEMORY);
	peer->ticker = (struct ticker){.name = "roll", .tick = exchange_turn, .ctx = peer};
	return ticker_start(&peer->ticker);
}

void exchange_stop(struct service *service)
{
	struct roll_peer *peer = service->roll->peer;

	if (!peer)
		return;
	ticker_stop(&peer->ticker);
	biomatch_client_close(peer->client);
	free(peer);
}

bool exchange_is_partial(struct service *service)
{
	if (service->notices)
		return notices_are_partial(service);
	return service->roll->peer && !atomic_load(&service->roll->peer->is_heard);
}
