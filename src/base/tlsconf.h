/*
 * The versions, ciphers and key exchanges of all TLS servers, and the key of any TLS context.
 *
 * Thread: any.  Owns: nothing.
 */
#ifndef BASE_TLSCONF_H
#define BASE_TLSCONF_H

#include <openssl/ssl.h>
#include <stdbool.h>

#include "biomatch/error.h"

/* Allows TLS 1.3, and on request TLS 1.2 with ECDHE and AEAD. Returns false if OpenSSL fails. */
bool tlsconf_limit_server(SSL_CTX *tls, bool allows_1_2) BM_MUST_CHECK;
/*
 * Explains a handshake that has just failed on this thread, if the client offered no version or
 * cipher that is allowed. Returns NULL otherwise.
 */
const char *tlsconf_refusal(SSL *ssl);
/* Loads the key (keysource.h) of the context's certificate. Returns BM_ETLS or BM_ETOKEN, with
 * keyfile_fault. */
int tlsconf_use_key(SSL_CTX *tls, const char *name) BM_MUST_CHECK;
/*
 * Finds the issuers of the context's certificate among its CAs now, unless its file had them.
 * OpenSSL would search and verify them in each handshake, and still does if this fails.
 */
void tlsconf_build_chain(SSL_CTX *tls, bool sends_root);
/* Returns whether the context's certificate is valid now. */
bool tlsconf_is_current(const SSL_CTX *tls);

#endif
