#include "identity.h"

#include <openssl/err.h>
#include <stdio.h>
#include <string.h>

#include "base/anchor.h"
#include "base/certform.h"
#include "base/pem.h"

static int identity_fail(const char *what, const char *file, char message[256])
{
	unsigned long first = ERR_peek_error();
	const char *why = ERR_SYSTEM_ERROR(first) ? strerror(ERR_GET_REASON(first))
						  : ERR_reason_error_string(ERR_peek_last_error());
	const char *advice = certform_advice(file);

	if (advice)
		why = advice;
	snprintf(message, 256, "%s %.140s: %s", what, file, why ? why : "no reason given");
	ERR_clear_error();
	return BM_ETLS;
}

static int identity_load(SSL_CTX *tls, const char *certificate, const char *private_key,
			 const char *client_ca, char message[256])
{
	STACK_OF(X509_NAME) * names;

	SSL_CTX_set_default_passwd_cb(tls, pem_no_pass_phrase);
	if (SSL_CTX_use_certificate_chain_file(tls, certificate) != 1)
		return identity_fail("cannot read the certificate", certificate, message);
	if (SSL_CTX_use_PrivateKey_file(tls, private_key, SSL_FILETYPE_PEM) != 1 ||
	    SSL_CTX_check_private_key(tls) != 1)
		return identity_fail("cannot use the private key", private_key, message);
	if (!client_ca)
		return 0;
	names = SSL_load_client_CA_file(client_ca);
	if (!names || SSL_CTX_load_verify_file(tls, client_ca) != 1) {
		sk_X509_NAME_pop_free(names, X509_NAME_free);
		return identity_fail("cannot read the CA", client_ca, message);
	}
	SSL_CTX_set_client_CA_list(tls, names);
	SSL_CTX_set_verify(tls, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
			   anchor_allow_issuing_ca);
	return 0;
}

bool identity_is_current(const SSL_CTX *tls)
{
	const X509 *own = SSL_CTX_get0_certificate(tls);

	return !X509_cmp_timeframe(NULL, X509_get0_notBefore(own), X509_get0_notAfter(own));
}

int identity_open(const char *certificate, const char *private_key, const char *client_ca,
		  SSL_CTX **out, char message[256])
{
	SSL_CTX *tls;
	int error;

	ERR_clear_error();
	tls = SSL_CTX_new(TLS_server_method());
	if (!tls)
		return identity_fail("cannot set up TLS for", certificate, message);
	SSL_CTX_set_options(tls, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
	SSL_CTX_set_session_cache_mode(tls, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_mode(tls, SSL_MODE_RELEASE_BUFFERS);
	if (SSL_CTX_set_min_proto_version(tls, TLS1_3_VERSION) != 1 ||
	    SSL_CTX_set_num_tickets(tls, 0) != 1)
		error = identity_fail("cannot set up TLS for", certificate, message);
	else
		error = identity_load(tls, certificate, private_key, client_ca, message);
	if (error)
		SSL_CTX_free(tls);
	else
		*out = tls;
	return error;
}
