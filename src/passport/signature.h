/*
 * Signatures as states make them. Some omit the NULL parameter in the DigestInfo of an RSA
 * signature (RFC 8017, 9.2), which OpenSSL refuses. Both forms are accepted here, and no other.
 */
#ifndef PASSPORT_SIGNATURE_H
#define PASSPORT_SIGNATURE_H

#include <openssl/x509.h>
#include <stdbool.h>

#include "base/bytes.h"

/* The digest that a signature algorithm names; NID_undef where it names none. */
int signature_find_digest(const X509_ALGOR *algorithm);
/* Whether this is the key's RSA signature of the data, in the form without NULL. */
bool signature_verify_bare(struct bytes signature, struct bytes data, int digest, EVP_PKEY *key);

bool signature_verify_certificate(X509 *certificate, const X509 *issuer);
bool signature_verify_list(X509_CRL *list, const X509 *issuer);

#endif
