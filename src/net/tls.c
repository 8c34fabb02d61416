#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>

#include "base/anchor.h"
#include "base/certform.h"
#include "base/certname.h"
#include "base/file.h"
#include "base/input.h"
#include "base/keysource.h"
#include "base/log.h"
#include "base/pem.h"
#include "base/pkcs11.h"
#include "base/priority.h"
#include "base/tlsconf.h"
#include "tls.h"

/* CAs between an endpoint's certificate and the root. */
#define MAX_INTERMEDIATES 3

static int tls_fail(char message[256], const char *file, const char *what)
{
	const char *reason = certform_advice(file);

	if (!reason)
		reason = ERR_reason_error_string(ERR_peek_last_error());
	snprintf(message, 256, "%.120s: %s: %.90s", file, what, reason ? reason : "unknown reason");
	ERR_clear_error();
	return BM_ETLS;
}

/* Returns the protocols that the server offers, in the form of ALPN. */
static const char *tls_protocols(const struct net_options *options)
{
	return options->json && !options->web ? "\2h2\10http/1.1" : "\2h2";
}

static int tls_choose_protocol(SSL *ssl, const unsigned char **out, unsigned char *len,
			       const unsigned char *in, unsigned int in_len, void *ctx)
{
	(void)ssl;
	return SSL_select_next_proto((unsigned char **)(uintptr_t)out, len, ctx,
				     (unsigned)strlen(ctx), in, in_len) == OPENSSL_NPN_NEGOTIATED
		       ? SSL_TLSEXT_ERR_OK
		       : SSL_TLSEXT_ERR_ALERT_FATAL;
}

/*
 * A CA's extensions are read when it is first used, and a failure then, for want
 * of memory too, is remembered: nobody would be let in any more. So they are read
 * while there is somebody to be told.
 */
static bool tls_ca_is_read(X509 *ca)
{
	uint32_t flags;

	if (X509_check_purpose(ca, -1, 0) != 1)
		return false;
	flags = X509_get_extension_flags(ca);
	/* Of a root whose own signature could not be looked at, no chain would end there. */
	return !(flags & EXFLAG_SI) || flags & EXFLAG_SS ||
	       X509_verify(ca, X509_get0_pubkey(ca)) != 1;
}

/* Every client CA; clients get the list of their names. */
static int tls_read_client_cas(SSL_CTX *tls, const char *file, char message[256])
{
	STACK_OF(X509_OBJECT) *objects = X509_STORE_get0_objects(SSL_CTX_get_cert_store(tls));

	for (int i = 0; i < sk_X509_OBJECT_num(objects); i++) {
		X509 *ca = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, i));

		if (ca && (!tls_ca_is_read(ca) || SSL_CTX_add_client_CA(tls, ca) != 1))
			return tls_fail(message, file, "not usable as client CA");
	}
	return 0;
}

/*
 * Whoever reads the key can be the service. Still it is used: gates that stand still because of a
 * file's mode would be the greater harm. What else is wrong with it shows when it is read.
 */
static void tls_check_private(const char *file)
{
	if (file_check_secret(file) && errno == EPERM)
		log_warning("private_key_readable", "file=%s hint=%s", file,
			    "others than its owner can read it; give it mode 0600");
}

static int tls_load_key(SSL_CTX *tls, const char *name, char message[256])
{
	int error = tlsconf_use_key(tls, name);

	/* A failed handshake would not show that the token is at fault. */
	if (!error)
		error = pkcs11_try_pkey(SSL_CTX_get0_privatekey(tls));
	return error ? keysource_explain(name, error, message, 256) : 0;
}

void tls_limit_chains(X509_STORE *store)
{
	X509_STORE_set_verify_cb(store, anchor_allow_issuing_ca);
	X509_STORE_set_depth(store, MAX_INTERMEDIATES);
}

static int tls_load_files(SSL_CTX *tls, SSL_CTX *before, const struct net_options *options,
			  char message[256])
{
	int error;

	tls_check_private(options->private_key);
	SSL_CTX_set_default_passwd_cb(tls, pem_no_pass_phrase);
	if (input_is_refused(options->certificate) ||
	    SSL_CTX_use_certificate_chain_file(tls, options->certificate) != 1)
		return tls_fail(message, options->certificate, "not a usable certificate");
	error = tls_load_key(tls, options->private_key, message);
	if (error)
		return error;
	if (input_is_refused(options->client_ca) ||
	    SSL_CTX_load_verify_locations(tls, options->client_ca, NULL) != 1)
		return tls_fail(message, options->client_ca, "not usable as client CA");
	tls_limit_chains(SSL_CTX_get_cert_store(tls));
	error = tls_read_client_cas(tls, options->client_ca, message);
	if (error)
		return error;
	tlsconf_build_chain(tls, true);
	return revocation_load(SSL_CTX_get_cert_store(tls),
			       before ? SSL_CTX_get_cert_store(before) : NULL, options, message);
}

static int tls_offer_h2(SSL *client)
{
	static const unsigned char h2[] = {2, 'h', '2'};

	return SSL_set_alpn_protos(client, h2, sizeof(h2)); /* 0 for success */
}

/* Two ends in memory; what one sends the other receives. */
static bool tls_shake_hands(SSL *server, SSL *client)
{
	BIO *ours = NULL, *theirs = NULL;
	int turns = 8; /* TLS 1.3 takes two each, three with a retry */

	if (BIO_new_bio_pair(&ours, 0, &theirs, 0) != 1)
		return false;
	SSL_set_bio(server, ours, ours);
	SSL_set_bio(client, theirs, theirs);
	SSL_set_accept_state(server);
	SSL_set_connect_state(client);
	SSL_set_verify(server, SSL_VERIFY_NONE, NULL);
	if (tls_offer_h2(client))
		return false;
	while (turns-- && (!SSL_is_init_finished(client) || !SSL_is_init_finished(server))) {
		SSL_do_handshake(client);
		SSL_do_handshake(server);
	}
	return SSL_is_init_finished(client) && SSL_is_init_finished(server);
}

/*
 * A context made while memory is short may come out without its groups, ciphers or
 * signatures, and without an error. So it is used only after a handshake has worked.
 */
static int tls_prove(SSL_CTX *tls, const struct net_options *options, char message[256])
{
	SSL_CTX *other = SSL_CTX_new(TLS_client_method());
	SSL *server = SSL_new(tls), *client = other ? SSL_new(other) : NULL;
	int error = 0;

	if (!server || !client || !tls_shake_hands(server, client))
		error = tls_fail(message, options->certificate, "no handshake can be made with it");
	SSL_free(client);
	SSL_free(server);
	SSL_CTX_free(other);
	ERR_clear_error();
	return error;
}

/*
 * Yields the processor between two messages of a handshake. After the handshake, a peer can ask for
 * key updates or renegotiation without limit, so each request is charged like a frame.
 */
static void tls_message_seen(int is_write, int version, int type, const void *data, size_t len,
			     SSL *ssl, void *ctx)
{
	struct net_meter *meter = SSL_get_app_data(ssl);

	(void)version;
	(void)data;
	(void)ctx;
	if (type != SSL3_RT_HANDSHAKE)
		return;
	if (!meter)
		priority_offer();
	else if (!is_write && len)
		(void)net_meter_take(meter, clock_monotonic_ns());
}

void tls_set_meter(SSL *ssl, struct net_meter *meter)
{
	/* Its place was made with the SSL, so that this cannot fail for want of memory. */
	(void)SSL_set_app_data(ssl, meter);
}

int tls_context(const struct net_options *options, SSL_CTX *before, SSL_CTX **out,
		char message[256])
{
	SSL_CTX *tls = SSL_CTX_new(TLS_server_method());
	int error;

	if (!tls)
		return BM_ENOMEM;
	/* Requests do not stay behind in the library's buffers. */
	SSL_CTX_set_options(tls, SSL_OP_CLEANSE_PLAINTEXT);
	SSL_CTX_set_verify(tls, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
	SSL_CTX_set_alpn_select_cb(tls, tls_choose_protocol,
				   (void *)(uintptr_t)tls_protocols(options));
	SSL_CTX_set_mode(tls, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
				      SSL_MODE_RELEASE_BUFFERS);
	/* Whatever is no data ends a read, so that no peer keeps one going. */
	SSL_CTX_clear_mode(tls, SSL_MODE_AUTO_RETRY);
	SSL_CTX_set_msg_callback(tls, tls_message_seen);
	if (!tlsconf_limit_server(tls, options->allows_tls_1_2) ||
	    SSL_CTX_set_app_data(tls, (uintptr_t)options->endpoint_names) != 1)
		error = tls_fail(message, options->certificate, "TLS 1.3 is not to be had");
	else
		error = tls_load_files(tls, before, options, message);
	if (!error)
		error = tls_prove(tls, options, message);
	if (error) {
		SSL_CTX_free(tls);
		return error;
	}
	*out = tls;
	return 0;
}

static int tls_copy_serial(const X509 *certificate, struct net_peer *out)
{
	BIGNUM *n = ASN1_INTEGER_to_BN(X509_get0_serialNumber(certificate), NULL);
	char *hex = n ? BN_bn2hex(n) : NULL;

	int error = hex ? 0 : BM_ENOMEM;

	if (hex)
		snprintf(out->serial, sizeof(out->serial), "%s", hex);
	OPENSSL_free(hex);
	BN_free(n);
	return error;
}

_Static_assert(NET_PEER_MAX == CERTNAME_MAX, "the endpoint is written in place");

static int tls_read_peer(const SSL *ssl, const X509 *certificate, struct net_peer *out)
{
	int error;

	*out = (struct net_peer){.lifetime_ms = tls_lifetime_ms(certificate),
				 .certificate = certificate};
	error = certname_endpoint(certificate, SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl)),
				  out->uri);
	if (!error)
		error = tls_copy_serial(certificate, out);
	out->not_after_ms = tls_time_ms(X509_get0_notAfter(certificate));
	return error;
}

int tls_peer(SSL *ssl, struct net_peer *out)
{
	X509 *certificate = SSL_get1_peer_certificate(ssl);
	int error = certificate ? tls_read_peer(ssl, certificate, out) : BM_ETLS;

	X509_free(certificate);
	return error;
}

const char *tls_refusal(SSL *ssl, struct net_peer *out)
{
	const STACK_OF(X509) *chain = SSL_get0_verified_chain(ssl);
	long why = SSL_get_verify_result(ssl);

	*out = (struct net_peer){0};
	/* The thread's last error is this connection's only if it has just sent its alert. */
	if (why == X509_V_OK)
		return SSL_want_nothing(ssl) && BIO_number_written(SSL_get_wbio(ssl))
			       ? tlsconf_refusal(ssl)
			       : NULL;
	/* A name that cannot be read is left out. */
	if (sk_X509_num(chain) > 0)
		(void)!tls_read_peer(ssl, sk_X509_value(chain, 0), out);
	return X509_verify_cert_error_string(why);
}
