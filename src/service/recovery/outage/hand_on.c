/*
 * OfferSuspicions, at both ends. A standby cannot log a referral. It offers its suspicions to its
 * leader, and keeps each until the referral has come back with the changes.
 */
#include "base/log.h"
#include "biomatch/node/v1/node_service.pb-c.h"
#include "outage.h"
#include "service/matching/standing/unshared.h"
#include "service/replication/standby/pair.h"

#define HAND_ON_CONTEXT    "suspicions"
#define HAND_ON_CALL_MS    5000
#define HAND_ON_AGAIN_MS   1000
#define HAND_ON_REFUSED_MS 30000

struct hand_on {
	struct suspicion list[UNSHARED_AT_ONCE];
	size_t n;
};

/* The seal shows that the caller has the store key, and not merely a standby's certificate. */
static int hand_on_prepare(struct service_call *call)
{
	const Biomatch__Node__V1__OfferSuspicionsRequest *request =
		CALL_REQUEST(call, OfferSuspicions);
	const struct bytes sealed = {request->sealed.data, request->sealed.len};
	const size_t len = sealed.len > KEYS_SEAL_OVERHEAD ? sealed.len - KEYS_SEAL_OVERHEAD : 0;
	struct hand_on *offer = call->state;
	int error = call_allow(call, request->purpose, NULL);

	if (error)
		return error;
	offer->n = len / sizeof(*offer->list);
	error = !len || len > sizeof(offer->list) || len % sizeof(*offer->list)
			? BM_ETEMPLATE
			: keys_unseal(call->service->options.keys, KEYS_ITEM,
				      bytes_of_text(HAND_ON_CONTEXT), sealed,
				      (uint8_t *)offer->list);
	if (error == BM_ETEMPLATE)
		return call_fail(call, BM_EINVAL, "sealed",
				 "no standby of this store has sealed it");
	return error;
}

/* Each new referral leaves an audit entry of its own. */
static int hand_on_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	struct hand_on *offer = call->state;
	int error = 0;

	for (size_t i = 0; !error && i < offer->n; i++) {
		offer->list[i].gallery[GALLERY_NAME_MAX] = '\0';
		error = unshared_refer(call->service, txn, &offer->list[i]);
	}
	outcome->is_unlogged = true;
	outcome->response =
		call_message(call, &biomatch__node__v1__offer_suspicions_response__descriptor);
	return error ?: outcome->response ? 0 : BM_ENOMEM;
}

const struct rpc offer_suspicions_rpc = {
	RPC_OF(NodeService, OfferSuspicions),
	.operation = POLICY_FOLLOW,
	.state_size = sizeof(struct hand_on),
	.audit = true,
	.shared = true,
	.prepare = hand_on_prepare,
	.apply = hand_on_apply,
};

/* On a standby that is in step, this selects the needless suspicions, or the others. */
static size_t hand_on_select(const struct service *service, struct db_txn *txn, bool are_needless,
			     struct suspicion list[UNSHARED_AT_ONCE])
{
	const struct writer *writer = service->options.writer;
	size_t all, n = 0;

	if (writer_role(writer) != WRITER_FOLLOWS || writer_contact(writer).is_cut_off)
		return 0;
	all = suspicions_list(txn, list, UNSHARED_AT_ONCE);
	for (size_t i = 0; i < all; i++) {
		if (unshared_is_needless(service, txn, &list[i]) == are_needless)
			list[n++] = list[i];
	}
	return n;
}

static bool hand_on_is_due(void *ctx, struct db_txn *txn)
{
	struct suspicion list[UNSHARED_AT_ONCE];

	return hand_on_select(ctx, txn, false, list);
}

static int hand_on_send(struct job_step *step, struct link *link, const struct hand_on *offer)
{
	Biomatch__Node__V1__OfferSuspicionsRequest request =
		BIOMATCH__NODE__V1__OFFER_SUSPICIONS_REQUEST__INIT;
	const struct service_options *options = &link->service->options;
	const struct bytes plain = {(const uint8_t *)offer->list, offer->n * sizeof(*offer->list)};
	uint8_t sealed[sizeof(offer->list) + KEYS_SEAL_OVERHEAD];
	struct biomatch_status status;
	ProtobufCMessage *reply;
	int error =
		keys_seal(options->keys, KEYS_ITEM, bytes_of_text(HAND_ON_CONTEXT), plain, sealed);

	if (error)
		return error;
	request.purpose = (char *)(uintptr_t)options->leader.purpose;
	request.sealed = (ProtobufCBinaryData){plain.len + KEYS_SEAL_OVERHEAD, sealed};
	error = biomatch_client_call(link->client,
				     WIRE_CALL(NodeService, OfferSuspicions, &request),
				     HAND_ON_CALL_MS, &link->arena, &reply, &status);
	if (!error && status.code != GRPC_OK && !biomatch_status_is_retryable(&status)) {
		log_warning("suspicions_not_shared", "message=%s hint=%s", status.message,
			    "until the leader accepts them, only this standby refers these people");
		step->rest_ms = HAND_ON_REFUSED_MS;
	}
	return error;
}

/* A leader that cannot be reached is no fault of this job; the standby's stream reports it. */
static int hand_on_step(struct job_step *step)
{
	struct link link = pair_link(step->ctx);
	struct hand_on offer;
	struct db_txn txn;
	int error = db_begin_read(link.service->options.db, &txn);

	if (error)
		return error;
	offer.n = hand_on_select(link.service, &txn, false, offer.list);
	db_abort(&txn);
	if (!offer.n)
		return 0;
	step->rest_ms = HAND_ON_AGAIN_MS;
	error = link_open(&link) ?: hand_on_send(step, &link, &offer);
	link_close(&link);
	return error == BM_ENOMEM ? error : 0;
}

const struct job hand_on_job = {
	.name = "hand_on",
	.place = JOB_THREAD,
	.is_due = hand_on_is_due,
	.step = hand_on_step,
};

static bool hand_on_has_needless(void *ctx, struct db_txn *txn)
{
	struct suspicion list[UNSHARED_AT_ONCE];

	return hand_on_select(ctx, txn, true, list);
}

static int hand_on_remove_needless(struct job_step *step)
{
	struct suspicion list[UNSHARED_AT_ONCE];
	const size_t n = hand_on_select(step->ctx, step->txn, true, list);

	for (size_t i = 0; i < n; i++)
		suspicions_remove(step->txn, list[i].owner);
	step->more = n > 0;
	return step->txn->error;
}

const struct job handed_on_job = {
	.name = "old_suspicions",
	.place = JOB_WRITE,
	.is_due = hand_on_has_needless,
	.step = hand_on_remove_needless,
};
