/*
 * Keys that stay in a token: an HSM, a TPM or a smart card. The URI's module-path names the token's
 * library. Without it, all libraries that are registered with p11-kit are asked. A library stays
 * loaded until the process ends. A failed operation is repeated in a new session, and then with the
 * library started again. The wait for a token is limited, and while it hangs, operations fail at
 * once. A process sends a refused PIN only once.
 *
 * Thread: any; the operations of one token take turns.
 * Errors: BM_ETOKEN if the fault may pass by itself, otherwise BM_EKEY, both with keyfile_fault;
 * BM_ENOMEM.
 * Owns: a session for each token, until its last key is closed.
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

/* Declares the process a server: it waits 3 seconds for an operation, not 30. */
void pkcs11_serve(void);

/* Finds the one secret key, or the one private key, that the URI names. */
int pkcs11_open(const char *uri, bool is_secret, struct pkcs11_key **out) BM_MUST_CHECK;
/* The two halves of pkcs11_open. A key whose token is away can be used once that is back. */
int pkcs11_name(const char *uri, bool is_secret, struct pkcs11_key **out) BM_MUST_CHECK;
int pkcs11_find(struct pkcs11_key *key) BM_MUST_CHECK;
void pkcs11_close(struct pkcs11_key *key);
enum pkcs11_type pkcs11_type(const struct pkcs11_key *key);
/* *len is the capacity of out, and becomes the length of the result. */
int pkcs11_run(struct pkcs11_key *key, enum pkcs11_operation operation, struct bytes in,
	       uint8_t *out, size_t *len) BM_MUST_CHECK;
/*
 * The same for a key in service. It logs when a fault begins and ends, and returns BM_ETOKEN for
 * every fault of the token. wait_ms is 0 for the usual limit.
 */
int pkcs11_use(struct pkcs11_key *key, enum pkcs11_operation operation, uint32_t wait_ms,
	       struct bytes in, uint8_t *out, size_t *len) BM_MUST_CHECK;
/* Reads a part of the public key that belongs to a private key; *len as above. */
int pkcs11_read_public(struct pkcs11_key *key, enum pkcs11_part part, uint8_t *out,
		       size_t *len) BM_MUST_CHECK;

/* pkcs11_pkey.c */
/*
 * Returns an EC or RSA key for OpenSSL, whose private operations run in the token. If public is
 * NULL, the token must have the public key, too.
 */
int pkcs11_open_pkey(const char *uri, EVP_PKEY *public, EVP_PKEY **out) BM_MUST_CHECK;
/* Makes a trial signature with such a key. Returns 0 for a key that is in no token. */
int pkcs11_try_pkey(EVP_PKEY *key) BM_MUST_CHECK;

#endif
