/*
 * What MOSIP's data share encrypts for a partner: Base64 of an AES key under the partner's RSA key,
 * "#KEY_SPLITTER#", and the document under that AES key.
 *
 * Thread: any.
 * Errors: BM_EINVAL for what is not sealed to this key, BM_ENOMEM, BM_ECONF.
 */
#ifndef GATEWAY_MOSIP_SEALED_H
#define GATEWAY_MOSIP_SEALED_H

#include <openssl/evp.h>

#include "base/bytes.h"
#include "biomatch/error.h"

/* Reads a private key in PEM; the caller frees it. */
int sealed_read_key(const char *path, EVP_PKEY **out, char message[256]) BM_MUST_CHECK;
/* Decrypts in place: *len bytes become the document. */
int sealed_open(EVP_PKEY *key, uint8_t *data, size_t *len) BM_MUST_CHECK;

#endif
