#include <openssl/err.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/anchor.h"
#include "base/certform.h"
#include "base/input.h"
#include "base/keysource.h"
#include "base/pem.h"
#include "base/tlsconf.h"
#include "base/utc.h"
#include "connection.h"

int fault_set_tls(struct fault *fault, const char *what)
{
	unsigned long first = ERR_peek_error();
	/* Of a file that cannot be read the first says why, the last that there was something. */
	const char *why = ERR_SYSTEM_ERROR(first) ? strerror(ERR_GET_REASON(first))
						  : ERR_reason_error_string(ERR_peek_last_error());

	ERR_clear_error();
	return fault_set(fault, BM_ETLS, "%s: %s", what, why ? why : "no reason given");
}

static int tls_fail_file(struct fault *fault, const char *what, const char *file)
{
	const char *advice = certform_advice(file);

	if (!advice)
		return fault_set_tls(fault, what);
	ERR_clear_error();
	return fault_set(fault, BM_ETLS, "%s: %s", what, advice);
}

static int load_files(SSL_CTX *tls, const struct biomatch_options *options, struct fault *fault)
{
	char what[BIOMATCH_MESSAGE_MAX], shown[KEYSOURCE_SHOWN_MAX];
	int error;

	SSL_CTX_set_default_passwd_cb(tls, pem_no_pass_phrase);
	ERR_clear_error();
	snprintf(what, sizeof(what), "cannot read the CA certificate %s", options->ca);
	if (input_is_refused(options->ca) || SSL_CTX_load_verify_file(tls, options->ca) != 1)
		return tls_fail_file(fault, what, options->ca);
	snprintf(what, sizeof(what), "cannot read the certificate %s", options->certificate);
	if (input_is_refused(options->certificate) ||
	    SSL_CTX_use_certificate_chain_file(tls, options->certificate) != 1)
		return tls_fail_file(fault, what, options->certificate);
	error = tlsconf_use_key(tls, options->private_key);
	if (!error)
		return 0;
	return fault_set(fault, error, "cannot use the private key %s: %s",
			 keysource_shown(options->private_key, shown), keyfile_fault());
}

void tls_describe_validity(const X509 *certificate, char out[TLS_VALIDITY_MAX])
{
	char from[UTC_SIZE] = "", until[UTC_SIZE] = "", now[UTC_SIZE];

	if (certificate) {
		utc_format_time(utc_from_asn1(X509_get0_notBefore(certificate)), from);
		utc_format_time(utc_from_asn1(X509_get0_notAfter(certificate)), until);
	}
	snprintf(out, TLS_VALIDITY_MAX, "valid from %s to %s, this clock says %s", from, until,
		 utc_format_time(time(NULL), now));
}

/* Keeps the dates of what is refused for the message. */
static int tls_on_verify(int ok, X509_STORE_CTX *store)
{
	SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
	struct connection *c = ssl ? SSL_get_app_data(ssl) : NULL;

	ok = anchor_allow_issuing_ca(ok, store);
	if (!ok && c)
		tls_describe_validity(X509_STORE_CTX_get_current_cert(store), c->validity);
	return ok;
}

int tls_context_new(const struct biomatch_options *options, struct fault *fault, SSL_CTX **out)
{
	static const unsigned char alpn[] = "\x02h2";
	SSL_CTX *tls = SSL_CTX_new(TLS_client_method());
	int error;

	if (!tls)
		return fault_set_tls(fault, "cannot set up TLS");
	if (SSL_CTX_set_min_proto_version(tls, TLS1_3_VERSION) != 1 ||
	    SSL_CTX_set_alpn_protos(tls, alpn, sizeof(alpn) - 1) != 0) {
		error = fault_set_tls(fault, "cannot set up TLS");
		goto out;
	}
	/*
	 * A system's first choice may be P-384, which more than doubles the service's time for a
	 * handshake. If the system forbids one of these, its own list stays.
	 */
	if (SSL_CTX_set1_groups_list(tls, "X25519:P-256:P-384") != 1)
		ERR_clear_error();
	SSL_CTX_set_verify(tls, SSL_VERIFY_PEER, tls_on_verify);
	SSL_CTX_set_mode(tls, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
	error = load_files(tls, options, fault);
	if (!error)
		tlsconf_build_chain(tls, false);
out:
	if (error)
		SSL_CTX_free(tls);
	else
		*out = tls;
	return error;
}
