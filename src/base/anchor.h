/*
 * Trust in an issuing CA without its root, which would bring in every other CA below that root.
 *
 * Thread: any.
 */
#ifndef BASE_ANCHOR_H
#define BASE_ANCHOR_H

#include <openssl/x509.h>

/*
 * A verify callback of OpenSSL: a chain may end at a trusted CA whose issuer is not in the file.
 * X509_V_FLAG_PARTIAL_CHAIN alone would end every chain at its first trusted CA, so a root in the
 * same file could no longer revoke or constrain that CA.
 */
static inline int anchor_allow_issuing_ca(int ok, X509_STORE_CTX *ctx)
{
	if (ok || X509_STORE_CTX_get_error(ctx) != X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT ||
	    X509_STORE_CTX_get_num_untrusted(ctx) >= sk_X509_num(X509_STORE_CTX_get0_chain(ctx)))
		return ok;
	/* The chain is built by now. The flag makes OpenSSL check the dates of its last CA. */
	X509_STORE_CTX_set_flags(ctx, X509_V_FLAG_PARTIAL_CHAIN);
	X509_STORE_CTX_set_error(ctx, X509_V_OK);
	return 1;
}

#endif
