#include "link.h"

#include <stdio.h>

#include "base/steady.h"
#include "grpc/health/v1/health.pb-c.h"
#include "place.h"

/* A message of changes, unpacked. */
#define LINK_MEMORY ((size_t)16 << 20)
/* Long enough for a handshake, and for a health check. */
#define LINK_WAIT_MS 3000

static void link_say(struct link *link, const char *reason, const char *message)
{
	snprintf(link->end.reason, sizeof(link->end.reason), "%s", reason);
	snprintf(link->end.message, sizeof(link->end.message), "%s", message);
}

void link_fail(struct link *link, int error)
{
	link->end.kind = LINK_FAILED;
	link_say(link, bm_error_reason(error), bm_error_text(error));
}

bool link_ended_with(const struct link *link, int error)
{
	return !strcmp(link->end.reason, bm_error_reason(error));
}

struct credentials *link_new_credentials(const struct service_leader *peer)
{
	return credentials_new(&(struct biomatch_options){.certificate = peer->certificate,
							  .private_key = peer->private_key,
							  .ca = peer->ca});
}

int link_open(struct link *link)
{
	const struct service_leader *peer = &link->service->options.leader;
	const struct biomatch_options options = {.target = peer->target,
						 .server_name = peer->server_name,
						 .connect_ms = LINK_WAIT_MS};
	char message[BIOMATCH_MESSAGE_MAX] = "";
	const int error = client_open_sharing(&options, link->credentials, &link->client, message);

	if (error) {
		link->client = NULL;
		link->end.kind = LINK_FAILED;
		link_say(link, bm_error_reason(error), *message ? message : bm_error_text(error));
		return error;
	}
	biomatch_client_set_wake(link->client, link->wake_fd);
	arena_init(&link->arena, LINK_MEMORY);
	return 0;
}

void link_close(struct link *link)
{
	if (!link->client)
		return;
	biomatch_client_close(link->client);
	link->client = NULL;
	arena_deinit(&link->arena);
}

static void link_note_status(struct link *link, const struct biomatch_status *status)
{
	link->end.kind = status->code == GRPC_UNAVAILABLE ? LINK_UNAVAILABLE : LINK_REFUSED;
	if (status->code == GRPC_UNIMPLEMENTED)
		link_say(link, bm_error_reason(BM_EUNIMPL), status->message);
	else
		link_say(link, *status->reason ? status->reason : bm_error_reason(BM_ENET),
			 status->message);
}

static void link_note_end(struct link *link, int error, const struct biomatch_status *status)
{
	link->end.kind = LINK_FAILED;
	if (error)
		link_say(link, bm_error_reason(error), biomatch_client_error(link->client));
	else
		link_note_status(link, status);
	arena_reset(&link->arena);
}

static void link_call(struct link *link, Biomatch__V1__StreamChangesRequest request,
		      const struct link_question *question)
{
	const struct biomatch_stream stream = {.take = question->take,
					       .ctx = question->ctx,
					       .idle_ms = question->idle_ms,
					       .wake_fd = link->wake_fd};
	Google__Protobuf__Timestamp sent = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	struct biomatch_status status = {0};
	int error;

	wire_set_time(&sent, steady_vouch());
	request.sent_at = sent.seconds ? &sent : NULL;
	request.purpose = (char *)(uintptr_t)link->service->options.leader.purpose;
	error = biomatch_client_stream(link->client,
				       WIRE_CALL(AdminService, StreamChanges, &request), &stream,
				       &link->arena, &status);
	link_note_end(link, error, &status);
}

void link_stream(struct link *link, const struct link_question *question)
{
	const struct rank_side *own = &question->rank->own;
	Biomatch__V1__StreamChangesRequest request = BIOMATCH__V1__STREAM_CHANGES_REQUEST__INIT;
	Google__Protobuf__Timestamp since = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__PeerHistory history;
	Biomatch__V1__ChangePlace after;

	place_to_wire(&own->head, &after);
	request.after = &after;
	place_history_to_wire(question->rank, &history);
	request.history = &history;
	wire_set_time(&since, own->since_ms);
	request.leads_since = own->since_ms ? &since : NULL;
	link_call(link, request, question);
}

struct link_comparison {
	struct db *db;
	struct rank *rank;
	bool is_done;
};

/* Compares the own log with the peer's answer. Without an answer, it reads the own side. */
static int link_read_rank(const struct link_comparison *comparison,
			  const Biomatch__V1__StreamChangesResponse *from)
{
	struct db_txn txn;
	int error = db_begin_read(comparison->db, &txn);

	if (error)
		return error;
	error = from ? place_rank_from_wire(&txn, from->head, from->leads_since, from->history,
					    comparison->rank)
		     : rank_read_own(&txn, &comparison->rank->own);
	db_abort(&txn);
	return error;
}

/* A peer that cannot compare streams its log without end, and would never get to be refused. */
static int link_take_comparison(void *ctx, const ProtobufCMessage *message)
{
	struct link_comparison *comparison = ctx;
	const Biomatch__V1__StreamChangesResponse *from = WIRE_AS(StreamChangesResponse, message);
	const int error = link_read_rank(comparison, from);

	rank_set_version(comparison->rank, from->version);
	comparison->is_done = !error;
	return error || from->history ? error : BM_ECANCELLED;
}

bool link_compare(struct link *link, uint32_t idle_ms, struct rank *out)
{
	Biomatch__V1__StreamChangesRequest request = BIOMATCH__V1__STREAM_CHANGES_REQUEST__INIT;
	struct link_comparison comparison = {.db = link->service->options.db, .rank = out};
	Biomatch__V1__ChangePlace here;
	int error;

	*out = (struct rank){0};
	error = link_read_rank(&comparison, NULL);
	if (error) {
		link_fail(link, error);
		return false;
	}
	place_to_wire(&out->own.head, &here);
	request.compare = &here;
	link_call(link, request,
		  &(struct link_question){
			  .idle_ms = idle_ms, .take = link_take_comparison, .ctx = &comparison});
	/* Only a peer that is too old names no version, or lacks the method. */
	if (!*out->version)
		snprintf(out->version, sizeof(out->version), "1.6.0 or older");
	return comparison.is_done || link_ended_with(link, BM_EUNIMPL);
}

bool link_peer_is_passive(struct link *link)
{
	Grpc__Health__V1__HealthCheckRequest request = GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
	char service[] = WIRE_SERVICE(EnrolmentService);
	struct biomatch_status status;
	ProtobufCMessage *reply = NULL;
	bool is_passive;

	request.service = service;
	is_passive = !biomatch_client_call(link->client, WIRE_CALL(Health, Check, &request),
					   LINK_WAIT_MS, &link->arena, &reply, &status) &&
		     reply &&
		     WIRE_AS(Grpc__Health__V1__HealthCheckResponse, reply)->status !=
			     GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVING;
	arena_reset(&link->arena);
	return is_passive;
}
