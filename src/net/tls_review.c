/* Finds out whom other certificate files would lock out of a running server. */
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <string.h>

#include "base/certs.h"
#include "core.h"
#include "tls.h"

/* An endpoint is locked out if it had a good certificate, and has none left. */
static void review_endpoints(X509_STORE *former, X509_STORE *next, const struct shown *list,
			     const char *uri, const char *serial, struct net_review *out)
{
	bool loses = false, keeps = false;

	for (const struct shown *one = list; one; one = one->next) {
		const bool is_kept = tls_verify_client(next, one->certificate, one->chain);
		const bool is_lost =
			!is_kept && tls_verify_client(former, one->certificate, one->chain);

		keeps |= is_kept;
		loses |= is_lost;
		if (is_lost && uri && !strcmp(one->name, uri) && !strcmp(one->serial, serial))
			out->locks_serial_out = true;
		if (one->next && !strcmp(one->next->name, one->name))
			continue;
		out->connected++;
		out->locked_out += loses && !keeps;
		loses = keeps = false;
	}
}

/* All CAs of `biomatch cert ca` have the same name, so their keys have to tell them apart. */
static bool review_is_same_issuer(X509 *one, X509 *other)
{
	const ASN1_OCTET_STRING *a = X509_get0_authority_key_id(one);
	const ASN1_OCTET_STRING *b = X509_get0_authority_key_id(other);

	return !X509_issuer_name_cmp(one, other) &&
	       (a && b ? !ASN1_OCTET_STRING_cmp(a, b) : a == b);
}

/* Returns whether the certificate's issuer is in the chain that the server shows now. */
static bool review_has_former_issuer(SSL_CTX *tls, X509 *certificate)
{
	STACK_OF(X509) *chain = NULL;
	bool has = review_is_same_issuer(certificate, SSL_CTX_get0_certificate(tls));

	if (SSL_CTX_get0_chain_certs(tls, &chain) != 1)
		return has;
	for (int i = 0; !has && i < sk_X509_num(chain); i++)
		has = review_is_same_issuer(certificate, sk_X509_value(chain, i));
	return has || certs_find_signer(chain, certificate);
}

/* The server cannot see whom its endpoints trust. They do trust its present CA, and their own. */
static bool review_has_unknown_root(SSL_CTX *tls, const struct net_options *options)
{
	STACK_OF(X509) *chain = certs_read(options->certificate);
	STACK_OF(X509) *cas = certs_read(options->client_ca);
	bool is_known = sk_X509_num(chain) <= 0;

	for (int i = 0; !is_known && i < sk_X509_num(chain); i++)
		is_known = review_has_former_issuer(tls, sk_X509_value(chain, i)) ||
			   certs_find_signer(cas, sk_X509_value(chain, i));
	certs_free(cas);
	certs_free(chain);
	return !is_known;
}

int tls_review(struct net_core *core, const struct net_options *options, const char *uri,
	       const char *serial, struct net_review *out)
{
	SSL_CTX *tls = core_tls(core);
	X509_STORE *next = X509_STORE_new();
	struct shown *list = NULL;
	const int error = next ? places_copy(core, &list) : BM_ENOMEM;

	if (!error && X509_STORE_load_file(next, options->client_ca) == 1) {
		tls_limit_chains(next);
		review_endpoints(SSL_CTX_get_cert_store(tls), next, list, uri, serial, out);
		out->has_unknown_root |= review_has_unknown_root(tls, options);
	}
	ERR_clear_error();
	shown_free(list);
	X509_STORE_free(next);
	SSL_CTX_free(tls);
	return error;
}
