#include "chain.h"

#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>
#include <string.h>

#include "signature.h"
#include "source.h"

/* The extensions of Doc 9303-12 that OpenSSL does not know. Some states mark them critical. */
static bool chain_is_icao_extension(const ASN1_OBJECT *type)
{
	char text[64];

	return OBJ_obj2nid(type) == NID_private_key_usage_period ||
	       (OBJ_obj2txt(text, sizeof(text), type, 1) > 0 &&
		(!strcmp(text, CHAIN_NAME_CHANGE) || !strcmp(text, CHAIN_DOCUMENT_TYPES)));
}

static bool chain_knows_extensions(const X509 *certificate)
{
	for (int i = 0; i < X509_get_ext_count(certificate); i++) {
		X509_EXTENSION *each = X509_get_ext(certificate, i);

		if (X509_EXTENSION_get_critical(each) && !X509_supported_extension(each) &&
		    !chain_is_icao_extension(X509_EXTENSION_get_object(each)))
			return false;
	}
	return true;
}

static bool chain_signature_holds(const X509_STORE_CTX *ctx)
{
	const X509 *issuer = sk_X509_value(X509_STORE_CTX_get0_chain(ctx),
					   X509_STORE_CTX_get_error_depth(ctx) + 1);

	return issuer && signature_verify_certificate(X509_STORE_CTX_get_current_cert(ctx), issuer);
}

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
	case X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION:
		return chain_knows_extensions(X509_STORE_CTX_get_current_cert(ctx));
	case X509_V_ERR_CERT_SIGNATURE_FAILURE:
		return chain_signature_holds(ctx);
	default:
		return 0;
	}
}

/*
 * OpenSSL uses the first certificate of a key and tries no other, so those that it would refuse are
 * left out. The caller frees the stack alone.
 */
static STACK_OF(X509) * chain_select_usable(const STACK_OF(X509) * all)
{
	STACK_OF(X509) *usable = sk_X509_dup(all);

	for (int i = sk_X509_num(usable) - 1; i >= 0; i--) {
		if (!chain_knows_extensions(sk_X509_value(usable, i)))
			(void)sk_X509_delete(usable, i);
	}
	return usable;
}

int chain_verify(X509 *certificate, STACK_OF(X509) * anchors, STACK_OF(X509) * untrusted,
		 int64_t now_ms)
{
	STACK_OF(X509) *roots = chain_select_usable(anchors),
		       *links = chain_select_usable(untrusted);
	X509_STORE_CTX *ctx = X509_STORE_CTX_new();
	int error = X509_V_ERR_OUT_OF_MEM;

	if (ctx && roots && links && X509_STORE_CTX_init(ctx, NULL, certificate, links)) {
		X509_VERIFY_PARAM *param = X509_STORE_CTX_get0_param(ctx);

		X509_STORE_CTX_set0_trusted_stack(ctx, roots);
		X509_VERIFY_PARAM_set_flags(param, X509_V_FLAG_PARTIAL_CHAIN);
		X509_VERIFY_PARAM_set_time(param, (time_t)(now_ms / 1000));
		X509_VERIFY_PARAM_set_auth_level(param, 0);
		X509_STORE_CTX_set_verify_cb(ctx, chain_allow);
		error = X509_verify_cert(ctx) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(ctx);
	}
	X509_STORE_CTX_free(ctx);
	sk_X509_free(links);
	sk_X509_free(roots);
	return error;
}

bool chain_key_is_strong(X509 *certificate)
{
	EVP_PKEY *key = X509_get0_pubkey(certificate);

	return key && EVP_PKEY_get_security_bits(key) >= CHAIN_MIN_BITS;
}
