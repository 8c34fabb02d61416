/*
 * The key stream of ChaCha20 (RFC 8439) with a nonce of zeros. The rotations of all stores come
 * from it, and OpenSSL's FIPS provider does not have it. It encrypts nothing.
 */
#ifndef STORE_KEYS_CHACHA_H
#define STORE_KEYS_CHACHA_H

#include <stddef.h>
#include <stdint.h>

void chacha_stream(const uint8_t key[32], uint8_t *out, size_t len);

#endif
