/* Finds out whether a server's certificates would lock endpoints out. */
#include <openssl/x509v3.h>
#include <stdio.h>

#include "base/tlsconf.h"
#include "tls.h"

static bool tls_check_signs_ca(X509_STORE *store, X509 *ca)
{
	X509 *other;

	for (int at = 0; (other = tls_next_ca(store, &at));) {
		if (X509_subject_name_cmp(ca, other) && X509_check_issued(ca, other) == X509_V_OK)
			return true;
	}
	return false;
}

/* A CA that has ended may be in the file beside its renewal. */
static bool tls_check_is_current(X509_STORE *store, const X509 *ca)
{
	const X509 *other;

	for (int at = 0; (other = tls_next_ca(store, &at));) {
		if (!X509_subject_name_cmp(ca, other) &&
		    !X509_cmp_timeframe(NULL, X509_get0_notBefore(other),
					X509_get0_notAfter(other)))
			return true;
	}
	return false;
}

/* A root above an issuing CA may have no endpoints of its own, so it gets only a warning. */
static int tls_check_ca(X509_STORE *store, X509 *ca, char message[256])
{
	char name[80];

	X509_NAME_oneline(X509_get_subject_name(ca), name, sizeof(name));
	if (revocation_locks_out(store, ca)) {
		snprintf(message, 256,
			 "server.crl has no revocation list of the client CA %s, so every endpoint "
			 "that it has certified is locked out; add its list",
			 name);
		return tls_check_signs_ca(store, ca) ? 0 : BM_ETLS;
	}
	if (!tls_check_is_current(store, ca))
		snprintf(message, 256,
			 "the client CA %s has ended or is not valid yet, so its endpoints are "
			 "locked out; renew or remove it",
			 name);
	return 0;
}

int net_check_certificates(const struct net_options *options, char message[256])
{
	SSL_CTX *tls;
	X509 *ca;
	int error = tls_context(options, NULL, &tls, message);

	if (error)
		return error;
	for (int at = 0; !error && (ca = tls_next_ca(SSL_CTX_get_cert_store(tls), &at));)
		error = tls_check_ca(SSL_CTX_get_cert_store(tls), ca, message);
	if (!error && !tlsconf_is_current(tls))
		snprintf(message, 256,
			 "%.120s has ended or is not valid yet, so no endpoint can connect; renew "
			 "it",
			 options->certificate);
	SSL_CTX_free(tls);
	return error;
}
