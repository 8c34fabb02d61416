/*
 * OfferCertificates, at both ends. A standby cannot store who has connected to it, or the renewals
 * of a CA on its machine. It offers them to its leader until they come back with the changes.
 */
#include <sys/param.h>

#include "base/certs.h"
#include "base/log.h"
#include "base/utc.h"
#include "machines.h"
#include "service/replication/standby/link.h"
#include "service/replication/standby/pair.h"

#define OFFER_CALL_MS  5000
#define OFFER_AGAIN_MS 2000
/* No certificate ends after the year 9999. */
#define OFFER_LAST_END_S INT64_C(253402300799)

static int offer_certificates_prepare(struct service_call *call)
{
	const Biomatch__Node__V1__OfferCertificatesRequest *request =
		CALL_REQUEST(call, OfferCertificates);
	const int error = call_allow(call, request->purpose, NULL);

	call->item.priority = BATCH_BULK;
	if (!error && request->n_machines > MACHINES_AT_ONCE)
		return call_fail(call, BM_ETOOBIG, "machines", NULL);
	return error;
}

static int offer_certificates_accept(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__Node__V1__OfferCertificatesRequest *request =
		CALL_REQUEST(call, OfferCertificates);
	struct certificates *all = call->service->certificates;
	int error = 0;

	for (size_t i = 0; !error && i < request->n_machines; i++) {
		Biomatch__Node__V1__MachineCertificate told = *request->machines[i];
		X509 *cert = certs_parse_first(told.certificate);

		told.seen_s = MIN(told.seen_s, clock_wall_ms() / 1000);
		told.used_until_s = MIN(MAX(told.used_until_s, 0), OFFER_LAST_END_S);
		if (cert && machines_is_signed(all, cert) &&
		    told.used_from_s <= utc_from_asn1(X509_get0_notBefore(cert)))
			error = machines_note_told(all, cert, &told);
		X509_free(cert);
	}
	outcome->response =
		call_message(call, &biomatch__node__v1__offer_certificates_response__descriptor);
	return outcome->response ? error : BM_ENOMEM;
}

const struct rpc offer_certificates_rpc = {
	RPC_OF(CertificateService, OfferCertificates),
	.operation = POLICY_FOLLOW,
	.prepare = offer_certificates_prepare,
	.read = offer_certificates_accept,
};

static bool offer_certificates_is_due(void *ctx, struct db_txn *txn)
{
	const struct service *service = ctx;

	(void)txn;
	return service->options.leader.target && service->certificates &&
	       writer_role(service->options.writer) == WRITER_FOLLOWS &&
	       atomic_load(&service->certificates->has_news);
}

/* An offered note rests until the hourly review, so one that the leader ignores holds up no other.
 */
static int offer_certificates_send(struct job_step *step, struct link *link, struct machine *news)
{
	Biomatch__Node__V1__OfferCertificatesRequest request =
		BIOMATCH__NODE__V1__OFFER_CERTIFICATES_REQUEST__INIT;
	Biomatch__Node__V1__MachineCertificate *machines[MACHINES_AT_ONCE];
	struct biomatch_status status;
	ProtobufCMessage *reply;
	int error;

	for (struct machine *one = news; one; one = one->next)
		machines[request.n_machines++] = &one->facts;
	request.machines = machines;
	request.purpose = (char *)(uintptr_t)link->service->options.leader.purpose;
	error = biomatch_client_call(link->client,
				     WIRE_CALL(CertificateService, OfferCertificates, &request),
				     OFFER_CALL_MS, &link->arena, &reply, &status);
	if (error || biomatch_status_is_retryable(&status))
		return error;
	if (status.code != GRPC_OK)
		log_warning("certificates_not_shared", "message=%s hint=%s", status.message,
			    "the leader's policy must let this daemon follow");
	for (; news; news = news->next)
		machines_settle(link->service->certificates, news);
	step->more = request.n_machines == MACHINES_AT_ONCE;
	return 0;
}

/* A leader that cannot be reached is no fault of this job; the standby's stream reports it. */
static int offer_certificates_step(struct job_step *step)
{
	struct link link = pair_link(step->ctx);
	struct machine *news = NULL;
	int error = link_open(&link) ?: machines_list_news(step->ctx, &link.arena, &news);

	step->rest_ms = OFFER_AGAIN_MS;
	if (!error && news)
		error = offer_certificates_send(step, &link, news);
	link_close(&link);
	return error == BM_ENOMEM ? error : 0;
}

const struct job offer_certificates_job = {
	.name = "offer_certs",
	.place = JOB_THREAD,
	.is_due = offer_certificates_is_due,
	.step = offer_certificates_step,
};
