#include "tlsconf.h"

#include <openssl/err.h>
#include <stdio.h>
#include <string.h>

#include "keysource.h"

/*
 * Offers each of these key exchange groups that OpenSSL has: ML-KEM needs 3.5, and the FIPS
 * provider lacks X25519. OpenSSL's own list also has finite fields, with which a stranger could
 * cause much work.
 */
static bool tlsconf_set_groups(SSL_CTX *tls)
{
	static const char *const wanted[] = {"X25519MLKEM768", "SecP256r1MLKEM768", "X25519",
					     "P-256", "P-384"};
	char list[128] = "";
	size_t len = 0;

	ERR_set_mark();
	for (size_t i = 0; i < sizeof(wanted) / sizeof(wanted[0]); i++) {
		if (SSL_CTX_set1_groups_list(tls, wanted[i]) == 1)
			len += (size_t)snprintf(list + len, sizeof(list) - len, "%s%s",
						len ? ":" : "", wanted[i]);
	}
	ERR_pop_to_mark();
	return SSL_CTX_set1_groups_list(tls, list) == 1;
}

bool tlsconf_limit_server(SSL_CTX *tls, bool allows_1_2)
{
	/* No tickets and no cache: a session never outlives what was checked for it. */
	SSL_CTX_set_session_cache_mode(tls, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_options(tls,
			    SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
	return SSL_CTX_set_min_proto_version(tls, allows_1_2 ? TLS1_2_VERSION : TLS1_3_VERSION) ==
		       1 &&
	       (!allows_1_2 || SSL_CTX_set_cipher_list(tls, "ECDHE+AESGCM:ECDHE+CHACHA20") == 1) &&
	       tlsconf_set_groups(tls) && SSL_CTX_set_num_tickets(tls, 0) == 1;
}

const char *tlsconf_refusal(SSL *ssl)
{
	const unsigned long error = ERR_peek_last_error();
	const int reason = ERR_GET_LIB(error) == ERR_LIB_SSL ? ERR_GET_REASON(error) : 0;
	const bool allows_1_2 = SSL_get_min_proto_version(ssl) == TLS1_2_VERSION;

	if (reason == SSL_R_UNSUPPORTED_PROTOCOL)
		return allows_1_2 ? "unsupported protocol: the client has neither TLS 1.2 nor 1.3"
				  : "unsupported protocol: the client has no TLS 1.3; set "
				    "server.min_tls to 1.2 to allow TLS 1.2";
	if (reason == SSL_R_NO_SHARED_CIPHER && SSL_version(ssl) == TLS1_2_VERSION)
		return "no shared cipher: with TLS 1.2 the client needs ECDHE with AES-GCM or "
		       "ChaCha20, for the type of the server's key";
	return NULL;
}

int tlsconf_use_key(SSL_CTX *tls, const char *name)
{
	EVP_PKEY *key;
	int error = keysource_open_private(name, SSL_CTX_get0_certificate(tls), &key);

	if (error)
		return error == BM_ETOKEN ? error : BM_ETLS;
	if (SSL_CTX_use_PrivateKey(tls, key) != 1 || SSL_CTX_check_private_key(tls) != 1) {
		ERR_clear_error();
		keyfile_set_fault("not a usable private key for TLS");
		error = BM_ETLS;
	}
	EVP_PKEY_free(key);
	return error;
}

void tlsconf_build_chain(SSL_CTX *tls, bool sends_root)
{
	STACK_OF(X509) *given = NULL;

	if (SSL_CTX_get0_chain_certs(tls, &given) == 1 && !given &&
	    SSL_CTX_build_cert_chain(tls, sends_root ? 0 : SSL_BUILD_CHAIN_FLAG_NO_ROOT) != 1)
		ERR_clear_error();
}

bool tlsconf_is_current(const SSL_CTX *tls)
{
	const X509 *own = SSL_CTX_get0_certificate(tls);

	return !X509_cmp_timeframe(NULL, X509_get0_notBefore(own), X509_get0_notAfter(own));
}
