/*
 * A stream sealed to a public key: whoever has only that key can make one, and
 * nobody but the owner of the private key can read it or change it unnoticed.
 *
 *   "biomatch-backup-1\n", an ephemeral X25519 public key (32 bytes), then chunks
 *   of 65536 bytes under AES-256-GCM, each followed by its tag of 16 bytes; the
 *   last is shorter, and may be empty. For a P-256 key it begins with
 *   "biomatch-backup-2\n" and an uncompressed point (65 bytes) instead.
 *
 * The AES key is HKDF-SHA256 over the Diffie-Hellman secret, with both public
 * keys as salt and "biomatch backup v1" as info. It serves one stream, so a nonce
 * is three zero bytes, the number of the chunk (8 bytes, big-endian) and 1 for the
 * last chunk, 0 for the others: a stream that is cut, mixed or continued fails.
 *
 * Thread: any.
 * Errors: BM_EKEY for a file that holds no X25519 or P-256 key, BM_EBACKUP for a stream
 * that is not whole or was sealed to another key, BM_EIO with errno, BM_ENOMEM.
 * Owns: nothing but what it says; keys and chunks are wiped.
 */
#ifndef STORE_KEYS_ENVELOPE_H
#define STORE_KEYS_ENVELOPE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "biomatch/error.h"

/* The end of the error message for an unsuitable key. */
#define ENVELOPE_KEY_ADVICE ", and no P-256 key; biomatchd(8) says how to make one"

/* A recipient's key, from PEM. */
struct envelope_key;

int envelope_key_open_public(const char *path, struct envelope_key **out) BM_MUST_CHECK;
int envelope_key_parse_public(struct bytes pem, struct envelope_key **out) BM_MUST_CHECK;
/* Accepts every name of base/keysource.h. With BM_EKEY, keyfile_fault has the cause. */
int envelope_key_open_private(const char *name, struct envelope_key **out) BM_MUST_CHECK;
/* Makes a P-256 key that is never stored, and writes its public key as text in PEM. */
#define ENVELOPE_PEM_MAX 256
int envelope_key_new(struct envelope_key **out, char pem[ENVELOPE_PEM_MAX]) BM_MUST_CHECK;
void envelope_key_close(struct envelope_key *key);
/* Returns a checksum of the public key. */
uint64_t envelope_key_sum(const struct envelope_key *key);
/* Returns true for an X25519 key while OpenSSL is configured to use approved algorithms only. */
bool envelope_key_breaks_fips(const struct envelope_key *key);

/* A stream that is written or read. Free it after a failure to begin, too. */
struct envelope;

/* put gets the encrypted bytes in order. Its error ends the stream. */
int envelope_begin_writing(const struct envelope_key *recipient,
			   int (*put)(void *ctx, const void *data, size_t len), void *ctx,
			   struct envelope **out) BM_MUST_CHECK;
/* A `put` callback that writes to the file descriptor that ctx points to. */
int envelope_put_file(void *ctx, const void *data, size_t len) BM_MUST_CHECK;
int envelope_write(struct envelope *envelope, const void *data, size_t len) BM_MUST_CHECK;
int envelope_end_writing(struct envelope *envelope) BM_MUST_CHECK;
int envelope_begin_reading(int in, const struct envelope_key *recipient,
			   struct envelope **out) BM_MUST_CHECK;
/* Returns the next chunk, which is valid until the next call. It is empty at the stream's end. */
int envelope_read(struct envelope *envelope, struct bytes *out) BM_MUST_CHECK;
void envelope_free(struct envelope *envelope);

/* Encrypts all that can be read from in. */
int envelope_seal_file(int in, int out, const struct envelope_key *recipient) BM_MUST_CHECK;
/* The same for the public key in a PEM file. */
int envelope_seal(int in, int out, const char *public_key) BM_MUST_CHECK;
/*
 * Seals bytes to a public key in PEM, into malloc'ed memory.
 */
int envelope_seal_bytes(struct bytes in, struct bytes public_key, uint8_t **out,
			size_t *len) BM_MUST_CHECK;
/*
 * The reverse, with the private key in a PEM file. What was written to out before
 * an error is authentic, but not whole.
 */
int envelope_open(int in, int out, const char *private_key) BM_MUST_CHECK;

#endif
