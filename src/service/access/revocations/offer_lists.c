/*
 * OfferRevocations, at both ends. After a failover the CA's files are on the standby, which cannot
 * store a list. It offers the list to its leader until the list comes back with the changes.
 */
#include <stdlib.h>

#include "base/log.h"
#include "biomatch/node/v1/revocation_service.pb-c.h"
#include "service/replication/standby/pair.h"
#include "stored_lists.h"

#define OFFER_CALL_MS    5000
#define OFFER_AGAIN_MS   3000
#define OFFER_REFUSED_MS 30000

static int offer_lists_prepare(struct service_call *call)
{
	const Biomatch__Node__V1__OfferRevocationsRequest *request =
		CALL_REQUEST(call, OfferRevocations);
	const int error = call_allow(call, request->purpose, NULL);

	call->item.priority = BATCH_BULK;
	if (!error && request->list.len > CRL_SHARED_MAX)
		return call_fail(call, BM_ETOOBIG, "list", NULL);
	return error;
}

static int offer_lists_accept(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__Node__V1__OfferRevocationsRequest *request =
		CALL_REQUEST(call, OfferRevocations);
	struct crls *crls = call->service->options.crls;
	const int error =
		crls ? crls_add(crls, (struct bytes){request->list.data, request->list.len})
		     : BM_EUNIMPL;

	if (error == BM_EINVAL || error == BM_ETLS)
		return call_fail(call, BM_EINVAL, "list",
				 "none of the leader's client CAs has signed it");
	if (error)
		return error;
	log_notice("revocation_list_taken", "from=%s", call->client.uri);
	outcome->response =
		call_message(call, &biomatch__node__v1__offer_revocations_response__descriptor);
	return outcome->response ? 0 : BM_ENOMEM;
}

const struct rpc offer_revocations_rpc = {
	RPC_OF(RevocationService, OfferRevocations),
	.operation = POLICY_FOLLOW,
	.prepare = offer_lists_prepare,
	.read = offer_lists_accept,
};

static bool offer_lists_is_due(void *ctx, struct db_txn *txn)
{
	const struct service *service = ctx;
	struct crl_id id = {{0}};

	return service->options.leader.target &&
	       writer_role(service->options.writer) == WRITER_FOLLOWS &&
	       stored_lists_next_missing(service, txn, &id);
}

static bool offer_lists_next(const struct service *service, struct crl_id *id)
{
	struct db_txn txn;
	bool found;

	if (db_begin_read(service->options.db, &txn))
		return false;
	found = stored_lists_next_missing(service, &txn, id);
	db_abort(&txn);
	return found;
}

static int offer_lists_send(struct job_step *step, struct link *link, const struct crl_id *id)
{
	Biomatch__Node__V1__OfferRevocationsRequest request =
		BIOMATCH__NODE__V1__OFFER_REVOCATIONS_REQUEST__INIT;
	const struct service_options *options = &link->service->options;
	struct biomatch_status status;
	ProtobufCMessage *reply;
	int error = crls_copy(options->crls, id, &request.list.data, &request.list.len);

	if (error)
		return error;
	request.purpose = (char *)(uintptr_t)options->leader.purpose;
	error = biomatch_client_call(link->client,
				     WIRE_CALL(RevocationService, OfferRevocations, &request),
				     OFFER_CALL_MS, &link->arena, &reply, &status);
	free(request.list.data);
	if (!error && status.code != GRPC_OK && !biomatch_status_is_retryable(&status)) {
		log_warning("revocation_list_not_shared", "message=%s hint=%s", status.message,
			    "give the leader the file of the list");
		step->rest_ms = OFFER_REFUSED_MS;
	}
	return error;
}

/* A leader that cannot be reached is no fault of this job; the standby's stream reports it. */
static int offer_lists_step(struct job_step *step)
{
	struct link link = pair_link(step->ctx);
	struct crl_id id = {{0}};
	int error = link_open(&link);

	step->rest_ms = OFFER_AGAIN_MS;
	while (!error && !atomic_load(step->stop) && offer_lists_next(link.service, &id))
		error = offer_lists_send(step, &link, &id);
	link_close(&link);
	return error == BM_ENOMEM ? error : 0;
}

const struct job offer_lists_job = {
	.name = "offer_lists",
	.place = JOB_THREAD,
	.is_due = offer_lists_is_due,
	.step = offer_lists_step,
};
