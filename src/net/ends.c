/* When certificates and revocation lists end. */
#include <openssl/x509.h>

#include "base/crls.h"
#include "base/utc.h"
#include "tls.h"

int64_t tls_time_ms(const ASN1_TIME *time)
{
	return 1000 * utc_from_asn1(time);
}

int64_t tls_lifetime_ms(const X509 *certificate)
{
	return tls_time_ms(X509_get0_notAfter(certificate)) -
	       tls_time_ms(X509_get0_notBefore(certificate));
}

int64_t tls_client_ca_lifetime_ms(SSL_CTX *tls)
{
	STACK_OF(X509_OBJECT) *objects = X509_STORE_get0_objects(SSL_CTX_get_cert_store(tls));
	const X509 *first = NULL;

	for (int i = 0; i < sk_X509_OBJECT_num(objects); i++) {
		const X509 *ca = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, i));

		if (ca && (!first || ASN1_TIME_compare(X509_get0_notAfter(ca),
						       X509_get0_notAfter(first)) < 0))
			first = ca;
	}
	return first ? tls_lifetime_ms(first) : 0;
}

void tls_client_cas_end_ms(SSL_CTX *tls, int64_t *first, int64_t *last)
{
	STACK_OF(X509_OBJECT) *objects = X509_STORE_get0_objects(SSL_CTX_get_cert_store(tls));

	*first = *last = 0;
	for (int i = 0; i < sk_X509_OBJECT_num(objects); i++) {
		const X509 *ca = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, i));
		int64_t ms = ca ? tls_time_ms(X509_get0_notAfter(ca)) : 0;

		if (ms && (!*first || ms < *first))
			*first = ms;
		if (ms > *last)
			*last = ms;
	}
}

int64_t revocation_ends_ms(X509_STORE *store, int64_t *lifetime_ms)
{
	int64_t first = 0;
	const X509 *ca;

	for (int at = 0; (ca = tls_next_ca(store, &at));) {
		const struct crls_of_ca lists = crls_describe(crls_attached(store), ca);

		if (lists.ends_ms && (!first || lists.ends_ms < first)) {
			first = lists.ends_ms;
			*lifetime_ms = lists.lifetime_ms;
		}
	}
	return first;
}
