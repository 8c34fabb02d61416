/* Certificates that a CA has taken back: the lists, and who is still trusted under them. */
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <unistd.h>

#include "base/log.h"
#include "base/pem.h"
#include "tls.h"

static int revocation_fail(char message[256], const char *file, const char *what)
{
	snprintf(message, 256, "%.120s: %s", file, what);
	ERR_clear_error();
	return BM_ETLS;
}

/* A file that is one list in DER and nothing else, as CAs publish it. */
static bool revocation_add_der(X509_STORE *store, BIO *in)
{
	X509_CRL *list = BIO_reset(in) < 0 ? NULL : d2i_X509_CRL_bio(in, NULL);
	char more;
	const bool added =
		list && BIO_read(in, &more, 1) <= 0 && X509_STORE_add_crl(store, list) == 1;

	X509_CRL_free(list);
	return added;
}

/* Every list in the file; a file that ends within one, or has none, is refused. */
static int revocation_add_lists(X509_STORE *store, const char *file, char message[256])
{
	BIO *in = BIO_new_file(file, "r");
	int n = 0, error = 0;
	unsigned long reason;
	X509_CRL *list;

	if (!in)
		return revocation_fail(message, file, "cannot be read");
	while (!error && (list = PEM_read_bio_X509_CRL(in, NULL, pem_no_pass_phrase, NULL))) {
		if (X509_STORE_add_crl(store, list) != 1)
			error = revocation_fail(message, file, "not usable as revocation list");
		X509_CRL_free(list);
		n++;
	}
	reason = ERR_peek_last_error();
	if (!error &&
	    (n ? ERR_GET_LIB(reason) != ERR_LIB_PEM || ERR_GET_REASON(reason) != PEM_R_NO_START_LINE
	       : !revocation_add_der(store, in)))
		error = revocation_fail(message, file, "no whole revocation list in PEM or DER");
	ERR_clear_error();
	BIO_free(in);
	return error;
}

/* A list is of the CA whose key signed it: one that is renewed keeps its name, and has another key.
 */
static bool revocation_is_of(X509_CRL *list, X509 *ca)
{
	bool is_of;

	ERR_set_mark();
	is_of = !X509_NAME_cmp(X509_get_subject_name(ca), X509_CRL_get_issuer(list)) &&
		X509_CRL_verify(list, X509_get0_pubkey(ca)) == 1;
	ERR_pop_to_mark();
	return is_of;
}

static bool revocation_is_signed(const STACK_OF(X509_OBJECT) * objects, X509_CRL *list)
{
	for (int i = 0; i < sk_X509_OBJECT_num(objects); i++) {
		X509 *ca = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, i));

		if (ca && revocation_is_of(list, ca))
			return true;
	}
	return false;
}

/*
 * What the issuer's lists say of a certificate. A list past its next update, or from ahead of this
 * clock, is still honoured: whoever it names stays out. Turning everybody away instead would close
 * every gate at the hour at which the CA's publication failed; the age of the list is told by
 * net_server_stat, for an alert long before.
 */
static int revocation_find(const STACK_OF(X509_OBJECT) * objects, X509 *issuer, X509 *certificate)
{
	int error = X509_V_ERR_UNABLE_TO_GET_CRL;

	for (int i = 0; i < sk_X509_OBJECT_num(objects); i++) {
		X509_CRL *list = X509_OBJECT_get0_X509_CRL(sk_X509_OBJECT_value(objects, i));
		X509_REVOKED *entry;

		if (!list || !revocation_is_of(list, issuer))
			continue;
		if (X509_CRL_get0_by_cert(list, &entry, certificate) == 1)
			return X509_V_ERR_CERT_REVOKED;
		error = X509_V_OK;
	}
	return error;
}

/*
 * Checks every certificate of the chain. With needs_list, the endpoint's certificate is valid only
 * if its issuer has a revocation list. A CA is checked only if its issuer has a list.
 */
static int revocation_check_chain(X509_STORE_CTX *at, bool needs_list)
{
	const STACK_OF(X509_OBJECT) *objects =
		X509_STORE_get0_objects(X509_STORE_CTX_get0_store(at));
	const STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(at);
	const int n = sk_X509_num(chain);

	for (int i = 0; i < n; i++) {
		X509 *issuer = sk_X509_value(chain, i + 1 < n ? i + 1 : i);
		int error = revocation_find(objects, issuer, sk_X509_value(chain, i));

		if (error == X509_V_OK ||
		    ((i || !needs_list) && error == X509_V_ERR_UNABLE_TO_GET_CRL))
			continue;
		X509_STORE_CTX_set_error_depth(at, i);
		X509_STORE_CTX_set_error(at, error);
		return 0;
	}
	return 1;
}

static int revocation_check(X509_STORE_CTX *at)
{
	return revocation_check_chain(at, true);
}

static int revocation_check_listed(X509_STORE_CTX *at)
{
	return revocation_check_chain(at, false);
}

/*
 * The lists of `biomatch cert revoke`, which no option names. They must not lock out the endpoints
 * of other CAs, and the list of a CA that is no longer trusted is left out.
 */
static int revocation_add_own(X509_STORE *store, const char *file, char message[256])
{
	X509_STORE *own = X509_STORE_new();
	int error = own ? revocation_add_lists(own, file, message) : BM_ENOMEM;
	const STACK_OF(X509_OBJECT) *lists = own ? X509_STORE_get0_objects(own) : NULL;

	for (int i = 0; !error && i < sk_X509_OBJECT_num(lists); i++) {
		X509_CRL *list = X509_OBJECT_get0_X509_CRL(sk_X509_OBJECT_value(lists, i));

		if (!revocation_is_signed(X509_STORE_get0_objects(store), list))
			log_warning("revocation_list_ignored", "file=%s hint=%s", file,
				    "none of the client CAs has signed one of its lists");
		else if (X509_STORE_add_crl(store, list) != 1)
			error = revocation_fail(message, file, "not usable as revocation list");
	}
	X509_STORE_free(own);
	if (X509_STORE_get_check_revocation(store) != revocation_check)
		X509_STORE_set_check_revocation(store, revocation_check_listed);
	return error;
}

/* The next CA from *at on that has no list, where others have one; NULL for none. */
static X509 *revocation_next_unlisted(X509_STORE *store, int *at)
{
	const STACK_OF(X509_OBJECT) *objects = X509_STORE_get0_objects(store);

	while (X509_STORE_get_check_revocation(store) == revocation_check &&
	       *at < sk_X509_OBJECT_num(objects)) {
		X509 *ca = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, (*at)++));

		if (ca && revocation_find(objects, ca, ca) == X509_V_ERR_UNABLE_TO_GET_CRL)
			return ca;
	}
	return NULL;
}

unsigned revocation_count_unlisted(X509_STORE *store)
{
	unsigned n = 0;
	int at = 0;

	while (revocation_next_unlisted(store, &at))
		n++;
	return n;
}

static bool revocation_lacked(X509_STORE *before, const X509 *ca)
{
	const X509 *unlisted;
	int at = 0;

	do {
		unlisted = revocation_next_unlisted(before, &at);
	} while (unlisted && X509_cmp(unlisted, ca) != 0);
	return unlisted;
}

/*
 * Under a CA that has no list beside others, no endpoint is let in. At a start that is said, and
 * the others are served. Later it is refused: the lists before stay in force.
 */
static int revocation_check_complete(X509_STORE *store, X509_STORE *before, const char *file,
				     char message[256])
{
	const X509 *ca;
	char name[80];
	int at = 0;

	while ((ca = revocation_next_unlisted(store, &at))) {
		X509_NAME_oneline(X509_get_subject_name(ca), name, sizeof(name));
		if (before && !revocation_lacked(before, ca)) {
			snprintf(message, 256, "%.120s: no revocation list of the client CA %s",
				 file, name);
			return BM_ETLS;
		}
		log_warning("revocation_list_missing", "file=%s ca=%s hint=%s", file, name,
			    "no endpoint that it certified is let in; add its list");
	}
	return 0;
}

int revocation_load(X509_STORE *store, X509_STORE *before, const struct net_options *options,
		    char message[256])
{
	const char *file = options->crl ? options->crl : options->client_ca;
	STACK_OF(X509_OBJECT) * objects;
	int error = options->crl ? revocation_add_lists(store, options->crl, message) : 0;

	if (error)
		return error;
	objects = X509_STORE_get0_objects(store);
	for (int i = 0; i < sk_X509_OBJECT_num(objects); i++) {
		X509_CRL *list = X509_OBJECT_get0_X509_CRL(sk_X509_OBJECT_value(objects, i));

		if (!list)
			continue;
		if (!revocation_is_signed(objects, list))
			return revocation_fail(
				message, file,
				"a revocation list that none of the client CAs has signed");
		X509_STORE_set_check_revocation(store, revocation_check);
	}
	if (options->own_crl && !access(options->own_crl, F_OK))
		error = revocation_add_own(store, options->own_crl, message);
	/* By its first user otherwise, while others read it. */
	sk_X509_OBJECT_sort(objects);
	return error ? error : revocation_check_complete(store, before, file, message);
}

bool revocation_trusts(X509_STORE *store, SSL *ssl)
{
	X509 *certificate = SSL_get1_peer_certificate(ssl);
	X509_STORE_CTX *at = X509_STORE_CTX_new();
	bool trusted = certificate && at &&
		       X509_STORE_CTX_init(at, store, certificate, SSL_get_peer_cert_chain(ssl)) &&
		       X509_STORE_CTX_set_default(at, "ssl_client") && X509_verify_cert(at) == 1;

	ERR_clear_error();
	X509_STORE_CTX_free(at);
	X509_free(certificate);
	return trusted;
}
