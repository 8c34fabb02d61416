/* Which client CAs need a revocation list, and who is still trusted under the lists. */
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/crls.h"
#include "base/log.h"
#include "tls.h"

/* A CA of `biomatch cert ca` has no list until it revokes something. */
static bool revocation_is_own_ca(const X509 *ca)
{
	char name[32];

	return X509_NAME_oneline(X509_get_subject_name(ca), name, sizeof(name)) &&
	       X509_NAME_entry_count(X509_get_subject_name(ca)) == 1 &&
	       !strcmp(name, "/CN=biomatch CA");
}

/* Refuses an endpoint whose issuer has no list, too: nobody knows whom that CA has revoked. */
static int revocation_check(X509_STORE_CTX *at)
{
	const STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(at);
	const X509 *issuer = sk_X509_value(chain, sk_X509_num(chain) > 1);
	struct crls *crls = crls_attached(X509_STORE_CTX_get0_store(at));
	const bool is_configured = X509_STORE_CTX_get_num_untrusted(at) <= 1;

	if (crls_describe(crls, issuer).has_list || (is_configured && revocation_is_own_ca(issuer)))
		return crls_check(at);
	X509_STORE_CTX_set_error(at, X509_V_ERR_UNABLE_TO_GET_CRL);
	return 0;
}

X509 *tls_next_ca(X509_STORE *store, int *at)
{
	const STACK_OF(X509_OBJECT) *objects = X509_STORE_get0_objects(store);
	X509 *ca = NULL;

	while (!ca && *at < sk_X509_OBJECT_num(objects))
		ca = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, (*at)++));
	return ca;
}

static bool revocation_needs_list(X509_STORE *store, const X509 *ca)
{
	return X509_STORE_get_check_revocation(store) == revocation_check &&
	       !revocation_is_own_ca(ca);
}

bool revocation_locks_out(X509_STORE *store, const X509 *ca)
{
	return revocation_needs_list(store, ca) &&
	       !crls_describe(crls_attached(store), ca).has_list;
}

unsigned revocation_count_unlisted(X509_STORE *store)
{
	const X509 *ca;
	unsigned n = 0;

	for (int at = 0; (ca = tls_next_ca(store, &at));)
		n += revocation_locks_out(store, ca);
	return n;
}

static bool revocation_lacked(X509_STORE *before, const X509 *ca)
{
	const X509 *former;

	for (int at = 0; (former = tls_next_ca(before, &at));) {
		if (!X509_cmp(former, ca))
			return revocation_locks_out(before, ca);
	}
	return false;
}

/* If the files lack the list of a CA, a start logs that and serves the others. A reload fails. */
static int revocation_check_complete(X509_STORE *store, X509_STORE *before, const char *file,
				     char message[256])
{
	const X509 *ca;
	char name[80];

	for (int at = 0; (ca = tls_next_ca(store, &at));) {
		if (!revocation_needs_list(store, ca) ||
		    crls_describe(crls_attached(store), ca).has_file)
			continue;
		X509_NAME_oneline(X509_get_subject_name(ca), name, sizeof(name));
		if (before && !revocation_lacked(before, ca)) {
			snprintf(message, 256, "%.120s: no revocation list of the client CA %s",
				 file, name);
			return BM_ETLS;
		}
		log_warning("revocation_list_missing", "file=%s ca=%s hint=%s", file, name,
			    revocation_locks_out(store, ca)
				    ? "no endpoint that it certified is let in; add its list"
				    : "its stored list is in force; add its newest");
	}
	return 0;
}

/* Before a reload is committed, the files' lists go into a copy, and so do not come into force. */
static int revocation_attach(X509_STORE *store, X509_STORE *before, struct crls *shared)
{
	struct crls *crls = before   ? crls_clone(crls_attached(before))
			    : shared ? crls_ref(shared)
				     : crls_new();
	const int error = crls ? crls_attach(crls, store) : BM_ENOMEM;

	crls_unref(crls);
	return error;
}

int revocation_load(X509_STORE *store, X509_STORE *before, const struct net_options *options,
		    char message[256])
{
	const struct crls_files files = {options->client_ca, options->crl, options->own_crl};
	STACK_OF(X509_OBJECT) *objects = X509_STORE_get0_objects(store);
	bool has_lists = options->crl;
	int error = revocation_attach(store, before, options->crls);

	if (!error)
		error = crls_read(crls_attached(store), &files, message);
	if (error)
		return error;
	for (int i = 0; i < sk_X509_OBJECT_num(objects); i++)
		has_lists |= X509_OBJECT_get_type(sk_X509_OBJECT_value(objects, i)) == X509_LU_CRL;
	if (has_lists)
		X509_STORE_set_check_revocation(store, revocation_check);
	/* Otherwise its first user would sort it, while others read it. */
	sk_X509_OBJECT_sort(objects);
	return revocation_check_complete(store, before, files.crl ? files.crl : files.client_ca,
					 message);
}

int revocation_commit(X509_STORE *store, X509_STORE *before, const struct net_options *options)
{
	const struct crls_files files = {options->client_ca, options->crl, options->own_crl};
	char message[256];

	/* Other threads add stored lists to the set in force, so the copy cannot take its place. */
	return crls_read(crls_attached(before), &files, message)
		       ?: crls_replace(crls_attached(before), store);
}

bool tls_verify_client(X509_STORE *store, X509 *certificate, STACK_OF(X509) * chain)
{
	X509_STORE_CTX *at = X509_STORE_CTX_new();
	bool trusted = certificate && at && X509_STORE_CTX_init(at, store, certificate, chain) &&
		       X509_STORE_CTX_set_default(at, "ssl_client");

	if (trusted) {
		X509_STORE_CTX_set_time(at, 0, clock_latest_ms() / 1000);
		trusted = X509_verify_cert(at) == 1;
	}
	ERR_clear_error();
	X509_STORE_CTX_free(at);
	return trusted;
}

bool revocation_trusts(X509_STORE *store, SSL *ssl)
{
	/* Under the CAs of the handshake, only the lists can have changed. */
	if (store == SSL_CTX_get_cert_store(SSL_get_SSL_CTX(ssl)))
		return !crls_revoke(crls_attached(store), SSL_get0_verified_chain(ssl));
	return tls_verify_client(store, SSL_get0_peer_certificate(ssl),
				 SSL_get_peer_cert_chain(ssl));
}
