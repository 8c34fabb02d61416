#include "chain.h"

#include <openssl/x509_vfy.h>

#include "source.h"

/*
 * Passports have explicit curves (Doc 9303-12, 4.1.6.3), which OpenSSL refuses in chains: a forged
 * issuer could choose its own. Anchors are the operator's here, and every other certificate's curve
 * is under its issuer's signature. Some CSCA and link certificates lack the flag of a CA, and a
 * link to a new name is more than the length of path that a CSCA allows.
 */
static int chain_allow(int ok, X509_STORE_CTX *ctx)
{
	switch (ok ? X509_V_OK : X509_STORE_CTX_get_error(ctx)) {
	case X509_V_OK:
	case X509_V_ERR_EC_KEY_EXPLICIT_PARAMS:
	case X509_V_ERR_PATH_LENGTH_EXCEEDED:
		return 1;
	case X509_V_ERR_INVALID_CA:
		return source_is_authority(X509_STORE_CTX_get_current_cert(ctx));
	default:
		return 0;
	}
}

int chain_verify(X509 *certificate, STACK_OF(X509) * anchors, STACK_OF(X509) * untrusted,
		 int64_t now_ms)
{
	X509_STORE_CTX *ctx = X509_STORE_CTX_new();
	int error = X509_V_ERR_OUT_OF_MEM;

	if (ctx && X509_STORE_CTX_init(ctx, NULL, certificate, untrusted)) {
		X509_VERIFY_PARAM *param = X509_STORE_CTX_get0_param(ctx);

		X509_STORE_CTX_set0_trusted_stack(ctx, anchors);
		X509_VERIFY_PARAM_set_flags(param, X509_V_FLAG_PARTIAL_CHAIN);
		X509_VERIFY_PARAM_set_time(param, (time_t)(now_ms / 1000));
		X509_VERIFY_PARAM_set_auth_level(param, 0);
		X509_STORE_CTX_set_verify_cb(ctx, chain_allow);
		error = X509_verify_cert(ctx) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(ctx);
	}
	X509_STORE_CTX_free(ctx);
	return error;
}

bool chain_key_is_strong(X509 *certificate)
{
	EVP_PKEY *key = X509_get0_pubkey(certificate);

	return key && EVP_PKEY_get_security_bits(key) >= CHAIN_MIN_BITS;
}
