#include "identity.h"

#include <openssl/err.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "base/anchor.h"
#include "base/certform.h"
#include "base/clock.h"
#include "base/keysource.h"
#include "base/log.h"
#include "base/pem.h"
#include "base/tlsconf.h"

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
	char shown[KEYSOURCE_SHOWN_MAX];
	STACK_OF(X509_NAME) * names;
	int error;

	SSL_CTX_set_default_passwd_cb(tls, pem_no_pass_phrase);
	if (SSL_CTX_use_certificate_chain_file(tls, certificate) != 1)
		return identity_fail("cannot read the certificate", certificate, message);
	error = tlsconf_use_key(tls, private_key);
	if (error) {
		snprintf(message, 256, "cannot use the private key %.90s: %.130s",
			 keysource_shown(private_key, shown), keyfile_fault());
		return error;
	}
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

/*
 * The client gets only an alert, so the log names the option, once a second at most. OpenSSL has
 * noted its error before it sends the alert.
 */
static void identity_note_refusal(const SSL *tls, int where, int alert)
{
	static _Atomic int64_t next_ns;
	const char *refusal = (where & SSL_CB_WRITE_ALERT) == SSL_CB_WRITE_ALERT
				      ? tlsconf_refusal((SSL *)(uintptr_t)tls)
				      : NULL;

	(void)alert;
	if (!refusal || clock_monotonic_ns() < atomic_load(&next_ns))
		return;
	atomic_store(&next_ns, clock_monotonic_ns() + CLOCK_NS_PER_SEC);
	log_info("handshake_failed", "reason=%s", refusal);
}

int identity_open(const char *certificate, const char *private_key, const char *client_ca,
		  bool allows_tls_1_2, SSL_CTX **out, char message[256])
{
	SSL_CTX *tls;
	int error;

	ERR_clear_error();
	tls = SSL_CTX_new(TLS_server_method());
	if (!tls)
		return identity_fail("cannot set up TLS for", certificate, message);
	SSL_CTX_set_mode(tls, SSL_MODE_RELEASE_BUFFERS);
	SSL_CTX_set_options(tls, SSL_OP_CLEANSE_PLAINTEXT);
	SSL_CTX_set_info_callback(tls, identity_note_refusal);
	if (!tlsconf_limit_server(tls, allows_tls_1_2))
		error = identity_fail("cannot set up TLS for", certificate, message);
	else
		error = identity_load(tls, certificate, private_key, client_ca, message);
	if (error)
		SSL_CTX_free(tls);
	else
		*out = tls;
	return error;
}
