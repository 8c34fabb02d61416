#include "revoked.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/stamp.h"
#include "base/ticker.h"
#include "biomatch/node/v1/revocation_service.pb-c.h"
#include "gateway/endpoint.h"
#include "net/wire/typed.h"

#define REVOKED_PAUSE_MS 1000
#define REVOKED_CALL_MS  5000
/* Ticks until a refused file is read again. */
#define REVOKED_RETRY 30

struct revoked {
	const struct osia_options *options;
	struct crls *crls;
	struct crls_files files;
	char own_crl[PATH_MAX];
	uint64_t stamp;
	unsigned files_retry;
	bool service_fails;
	struct biomatch_client *client;
	struct ticker ticker;
};

static uint64_t revoked_stamp(const struct revoked *r)
{
	return crls_stamp(&r->files) + stamp_of_path(r->files.client_ca);
}

static int revoked_read(struct revoked *r, char message[256])
{
	int error;

	r->stamp = revoked_stamp(r);
	error = crls_read(r->crls, &r->files, message);
	r->files_retry = error ? REVOKED_RETRY : 0;
	return error;
}

/* Returns NULL after a failure, and logs the first of a series. */
static const Biomatch__Node__V1__GetRevocationsResponse *
revoked_ask(struct revoked *r, struct crl_id *id, size_t offset, struct arena *arena)
{
	Biomatch__Node__V1__GetRevocationsRequest request =
		BIOMATCH__NODE__V1__GET_REVOCATIONS_REQUEST__INIT;
	struct biomatch_status status;
	ProtobufCMessage *reply = NULL;
	bool fails;
	int error;

	if (id)
		request.id = (ProtobufCBinaryData){sizeof(id->bytes), id->bytes};
	request.offset = (uint32_t)offset;
	error = biomatch_client_call(r->client,
				     WIRE_CALL(RevocationService, GetRevocations, &request),
				     REVOKED_CALL_MS, arena, &reply, &status);
	fails = error || status.code != GRPC_OK;
	if (fails && !r->service_fails && error != BM_ECANCELLED)
		log_warning("osia_revocations_unknown", "reason=%s",
			    error ? biomatch_client_error(r->client) : status.message);
	r->service_fails = fails;
	return fails ? NULL : WIRE_AS(Biomatch__Node__V1__GetRevocationsResponse, reply);
}

static int revoked_download(struct revoked *r, struct crl_id *id, uint8_t *der, size_t *len)
{
	const Biomatch__Node__V1__GetRevocationsResponse *reply;
	struct arena arena;
	int error;

	arena_init(&arena, 4 * CRL_SHARED_MAX);
	while ((reply = revoked_ask(r, id, *len, &arena)) && reply->part.len &&
	       reply->part.len <= CRL_SHARED_MAX - *len) {
		memcpy(der + *len, reply->part.data, reply->part.len);
		*len += reply->part.len;
	}
	error = reply ? 0 : BM_ENET;
	arena_deinit(&arena);
	return error;
}

static void revoked_fetch(struct revoked *r, struct crl_id *id)
{
	uint8_t *der = malloc(CRL_SHARED_MAX);
	size_t len = 0;
	int error = der ? revoked_download(r, id, der, &len) : BM_ENOMEM;

	if (!error)
		error = crls_add(r->crls, (struct bytes){der, len});
	free(der);
	if (!error)
		log_notice("revocation_list_taken", "from=%s", "service");
	else if (error == BM_ETLS || error == BM_EINVAL)
		crls_set_unusable(r->crls, id);
}

static void revoked_fetch_new(struct revoked *r)
{
	const Biomatch__Node__V1__GetRevocationsResponse *reply;
	struct arena arena;
	struct crl_id id;

	arena_init(&arena, CRL_SHARED_MAX);
	reply = revoked_ask(r, NULL, 0, &arena);
	for (size_t at = 0; reply && at + sizeof(id) <= reply->ids.len; at += sizeof(id)) {
		memcpy(&id, reply->ids.data + at, sizeof(id));
		if (crls_state(r->crls, &id) == CRLS_UNSEEN)
			revoked_fetch(r, &id);
	}
	arena_deinit(&arena);
}

static void revoked_tick(void *ctx)
{
	struct revoked *r = ctx;
	const bool is_due = revoked_stamp(r) != r->stamp || (r->files_retry && !--r->files_retry);
	char message[256] = "";
	const int error = is_due ? revoked_read(r, message) : 0;

	if (error)
		log_error("osia_revocations_refused", "reason=%s",
			  *message ? message : bm_error_text(error));
	biomatch_client_set_wake(r->client, r->ticker.stop_fd);
	revoked_fetch_new(r);
}

int revoked_open(const struct osia_options *options, struct revoked **out, char message[256])
{
	struct revoked *r = calloc(1, sizeof(*r));
	int error;

	if (!r)
		return BM_ENOMEM;
	r->options = options;
	r->files = (struct crls_files){options->server.client_ca, options->server.crl, r->own_crl};
	r->crls = crls_new();
	error = r->crls ? crls_name_own(r->files.client_ca, r->own_crl, sizeof(r->own_crl))
			: BM_ENOMEM;
	if (!error)
		error = revoked_read(r, message);
	if (error)
		revoked_close(r);
	else
		*out = r;
	return error;
}

int revoked_start(struct revoked *revoked)
{
	const int error = endpoint_connect(&revoked->options->service, &revoked->client);

	if (error)
		return error;
	revoked_fetch_new(revoked);
	revoked->ticker = (struct ticker){.name = "revoked",
					  .pause_ms = REVOKED_PAUSE_MS,
					  .tick = revoked_tick,
					  .ctx = revoked};
	return ticker_start(&revoked->ticker);
}

struct crls *revoked_lists(const struct revoked *revoked)
{
	return revoked->crls;
}

void revoked_close(struct revoked *revoked)
{
	if (!revoked)
		return;
	ticker_stop(&revoked->ticker);
	biomatch_client_close(revoked->client);
	crls_unref(revoked->crls);
	free(revoked);
}
