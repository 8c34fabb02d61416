/* FetchCertificate: a machine asks for its renewal. */
#include <openssl/x509v3.h>

#include "base/certs.h"
#include "base/utc.h"
#include "machines.h"
#include "service/core/call.h"

#define FETCH_CERTIFICATE_MAX 16384

static int fetch_certificate_prepare(struct service_call *call)
{
	call->item.priority = BATCH_BULK;
	return call_check_text(call, "certificate", call_text(call, "certificate"), 0,
			       FETCH_CERTIFICATE_MAX);
}

/* A machine that has moved to another CA must not be taken back by a later certificate of ours. */
static int fetch_certificate_after(struct service_call *call, X509 *cert, char **out)
{
	Biomatch__Node__V1__MachineCertificate newest;
	char id[LINEAGE_HEX];
	const int error = cert && lineage_id(cert, id)
				  ? machines_find(call->service, id, &call->arena, &newest)
				  : BM_ENOMEM;
	X509 *later;

	if (error || newest.from_s <= utc_from_asn1(X509_get0_notBefore(cert)) ||
	    machines_is_revoked(call->service, &newest))
		return error;
	later = certs_parse_first(newest.certificate);
	if (!later)
		return BM_ENOMEM;
	if (machines_is_renewal(call->service->certificates, later, cert))
		*out = newest.certificate;
	X509_free(later);
	return 0;
}

static int fetch_certificate_of_caller(struct service_call *call, char **out)
{
	struct machine *own;
	int error = machines_copy_caller(call->service->certificates, call->client.uri,
					 call->client.serial, &call->arena, &own);
	X509 *cert;

	if (error || !own)
		return error;
	cert = certs_parse_first(own->facts.certificate);
	error = fetch_certificate_after(call, cert, out);
	X509_free(cert);
	return error;
}

/*
 * A server cannot connect, so the question counts as its use. Nobody can do that for a gate, or for
 * a certificate that has ended, whose server may have been scrapped without a revocation.
 */
static int fetch_certificate_of_server(struct service_call *call, const char *text, char **out)
{
	struct certificates *all = call->service->certificates;
	X509 *cert = certs_parse_first(text);
	int error = 0;

	if (!cert)
		return call_fail(call, BM_EINVAL, "certificate", "it is not a certificate in PEM");
	if (machines_is_signed(all, cert) &&
	    !(X509_get_extended_key_usage(cert) & XKU_SSL_CLIENT) &&
	    utc_from_asn1(X509_get0_notAfter(cert)) > clock_latest_ms() / 1000)
		error = machines_note_use(all, cert, "", 0);
	if (!error)
		error = fetch_certificate_after(call, cert, out);
	X509_free(cert);
	return error;
}

static int fetch_certificate_read(struct service_call *call, struct outcome *outcome)
{
	Biomatch__Node__V1__FetchCertificateResponse *out =
		call_message(call, &biomatch__node__v1__fetch_certificate_response__descriptor);
	struct certificates *all = call->service->certificates;
	const char *named = call_text(call, "certificate");

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	machines_read_files(call->service);
	pthread_mutex_lock(&all->reading);
	if (all->authorities)
		out->authorities =
			arena_strndup(&call->arena, all->authorities, strlen(all->authorities));
	pthread_mutex_unlock(&all->reading);
	if (!out->authorities)
		return BM_ENOMEM;
	return *named ? fetch_certificate_of_server(call, named, &out->certificate)
		      : fetch_certificate_of_caller(call, &out->certificate);
}

const struct rpc fetch_certificate_rpc = {
	RPC_OF(CertificateService, FetchCertificate),
	.access = ACCESS_ALL,
	.prepare = fetch_certificate_prepare,
	.read = fetch_certificate_read,
};
