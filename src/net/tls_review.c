/* Finds out whom other certificate files would lock out of a running server. */
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>

#include "base/certs.h"
#include "base/input.h"
#include "core.h"
#include "tls.h"

struct review {
	X509_STORE *former, *next;
	const char *uri, *serial; /* of the caller, or NULL */
	struct net_review *out;
};

/* A remembered certificate is listed without its serial number. */
static int review_add_remembered(const struct net_remembered *remembered, struct shown **list)
{
	for (; remembered; remembered = remembered->next) {
		X509 *certificate = certs_parse_first(remembered->certificate);
		struct shown *one =
			certificate ? shown_new(remembered->uri, "", certificate, NULL) : NULL;

		X509_free(certificate);
		if (!one)
			return BM_ENOMEM;
		one->next = *list;
		*list = one;
	}
	return 0;
}

/* By endpoint, and with the certificates of its connections before the remembered ones. */
static int review_compare(const void *a, const void *b)
{
	const struct shown *one = *(const struct shown *const *)a;
	const struct shown *other = *(const struct shown *const *)b;

	return strcmp(one->name, other->name) ?: strcmp(other->serial, one->serial);
}

/* An endpoint is locked out if it had a good certificate, and has none left. */
static void review_endpoint(const struct review *review, const struct shown *const *own, size_t n)
{
	const bool is_connected = *own[0]->serial;
	bool loses = false, keeps = false;

	/* A connected endpoint may not have fetched the renewal that is remembered for it. */
	for (size_t i = 0; i < n && (*own[i]->serial || !is_connected); i++) {
		const struct shown *one = own[i];
		const bool is_kept = tls_verify_client(review->next, one->certificate, one->chain);
		const bool is_lost =
			!is_kept && tls_verify_client(review->former, one->certificate, one->chain);

		keeps |= is_kept;
		loses |= is_lost;
		if (is_lost && review->uri && !strcmp(one->name, review->uri) &&
		    !strcmp(one->serial, review->serial))
			review->out->locks_serial_out = true;
	}
	review->out->endpoints += keeps || loses;
	review->out->locked_out += loses && !keeps;
}

static int review_endpoints(const struct review *review, const struct shown *list)
{
	const struct shown **sorted;
	size_t n = 0;

	for (const struct shown *one = list; one; one = one->next)
		n++;
	sorted = calloc(n + 1, sizeof(const struct shown *));
	if (!sorted)
		return BM_ENOMEM;
	for (n = 0; list; list = list->next)
		sorted[n++] = list;
	qsort(sorted, n, sizeof(const struct shown *), review_compare);
	for (size_t first = 0, end = 1; end <= n; end++) {
		if (end < n && !strcmp(sorted[end]->name, sorted[first]->name))
			continue;
		review_endpoint(review, sorted + first, end - first);
		first = end;
	}
	free(sorted);
	return 0;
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
static bool review_is_known(SSL_CTX *tls, const STACK_OF(X509) * cas, X509 *certificate)
{
	return review_has_former_issuer(tls, certificate) || certs_find_signer(cas, certificate);
}

static bool review_has_unknown_root(SSL_CTX *tls, SSL_CTX *candidate, const STACK_OF(X509) * cas)
{
	STACK_OF(X509) *chain = NULL;
	bool is_known = review_is_known(tls, cas, SSL_CTX_get0_certificate(candidate));

	if (SSL_CTX_get0_chain_certs(candidate, &chain) != 1)
		return !is_known;
	for (int i = 0; !is_known && i < sk_X509_num(chain); i++)
		is_known = review_is_known(tls, cas, sk_X509_value(chain, i));
	return !is_known;
}

int tls_review(struct net_core *core, SSL_CTX *candidate, const struct net_remembered *remembered,
	       const char *uri, const char *serial, struct net_review *out)
{
	SSL_CTX *tls = core_tls(core);
	STACK_OF(X509) *cas = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(candidate));
	/* It has no lists, because a revocation locks nobody out by mistake. */
	X509_STORE *next = X509_STORE_new();
	struct shown *list = NULL;
	const struct review review = {SSL_CTX_get_cert_store(tls), next, uri, serial, out};
	int error = cas && next ? places_copy(core, &list) : BM_ENOMEM;

	for (int i = 0; !error && i < sk_X509_num(cas); i++)
		error = X509_STORE_add_cert(next, sk_X509_value(cas, i)) == 1 ? 0 : BM_ENOMEM;
	if (!error) {
		tls_limit_chains(next);
		error = review_add_remembered(remembered, &list) ?: review_endpoints(&review, list);
		out->has_unknown_root |= review_has_unknown_root(tls, candidate, cas);
	}
	ERR_clear_error();
	shown_free(list);
	X509_STORE_free(next);
	certs_free(cas);
	SSL_CTX_free(tls);
	return error;
}
