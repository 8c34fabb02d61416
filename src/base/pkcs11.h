/*
 * Keys that stay in a token: an HSM, a TPM or a smart card. The URI's module-path names the token's
 * library. Without it, all libraries that are registered with p11-kit are asked. A library stays
 * loaded until the process ends. If an operation fails, it is repeated once in a new session.
 *
 * Thread: any; the operations of one key take turns.
 * Errors: BM_EKEY, with keyfile_fault; BM_ENOMEM.
 * Owns: a session, until pkcs11_close.
 */
#ifndef BASE_PKCS11_H
#define BASE_PKCS11_H

#include <openssl/types.h>

#include "bytes.h"
#include "pkcs11_uri.h"

#define PKCS11_NONCE_LEN 12
#define PKCS11_TAG_LEN   16

enum pkcs11_type { PKCS11_EC, PKCS11_RSA, PKCS11_ED25519, PKCS11_AES, PKCS11_OTHER };

enum pkcs11_operation {
	PKCS11_SIGN_ECDSA,
	PKCS11_SIGN_ED25519,
	PKCS11_SIGN_RSA,     /* with the padding of PKCS #1 1.5 */
	PKCS11_SIGN_RSA_RAW, /* the caller has padded */
	PKCS11_DECRYPT_RSA_RAW,
	PKCS11_DERIVE_ECDH, /* from the peer's point */
	PKCS11_ENCRYPT_GCM, /* returns a random nonce, the text and the tag */
	PKCS11_DECRYPT_GCM,
};

enum pkcs11_part { PKCS11_CURVE, PKCS11_POINT, PKCS11_MODULUS, PKCS11_EXPONENT };

struct pkcs11_key;

/* Finds the one secret key, or the one private key, that the URI names. */
int pkcs11_open(const char *uri, bool is_secret, struct pkcs11_key **out) BM_MUST_CHECK;
void pkcs11_close(struct pkcs11_key *key);
enum pkcs11_type pkcs11_type(const struct pkcs11_key *key);
/* *len is the capacity of out, and becomes the length of the result. */
int pkcs11_run(struct pkcs11_key *key, enum pkcs11_operation operation, struct bytes in,
	       uint8_t *out, size_t *len) BM_MUST_CHECK;
/* Reads a part of the public key that belongs to a private key; *len as above. */
int pkcs11_read_public(struct pkcs11_key *key, enum pkcs11_part part, uint8_t *out,
		       size_t *len) BM_MUST_CHECK;

/* pkcs11_pkey.c */
/*
 * Returns an EC or RSA key for OpenSSL, whose private operations run in the token. If public is
 * NULL, the token must have the public key, too.
 */
int pkcs11_open_pkey(const char *uri, EVP_PKEY *public, EVP_PKEY **out) BM_MUST_CHECK;

#endif
