/*
 * What MOSIP's data share encrypts for a partner: Base64 of an AES key under the partner's RSA key,
 * "#KEY_SPLITTER#", and the document under that AES key.
 *
 * Thread: any.
 * Errors: BM_EINVAL for what is not sealed to one of the keys, BM_ENOMEM, BM_ECONF.
 */
#ifndef GATEWAY_MOSIP_SEALED_H
#define GATEWAY_MOSIP_SEALED_H

#include <openssl/evp.h>

#include "base/bytes.h"
#include "biomatch/error.h"

#define SEALED_MAX_KEYS 4u

/* After a renewal, waiting documents are still sealed to the former key. */
struct sealed_keys {
	EVP_PKEY *all[SEALED_MAX_KEYS];
	size_t n;
};

/* Replaces the keys with those of a PEM file. On failure they stay as they are. */
int sealed_keys_read(struct sealed_keys *keys, const char *path, char message[256]) BM_MUST_CHECK;
void sealed_keys_deinit(struct sealed_keys *keys);
/* Decrypts in place: *len bytes become the document. */
int sealed_open(const struct sealed_keys *keys, uint8_t *data, size_t *len) BM_MUST_CHECK;

#endif
