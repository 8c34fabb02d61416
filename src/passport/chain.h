/* From a certificate up to one that is trusted. */
#ifndef PASSPORT_CHAIN_H
#define PASSPORT_CHAIN_H

#include <openssl/x509.h>
#include <stdbool.h>
#include <stdint.h>

/* id-icao-mrtd-security-extensions */
#define CHAIN_NAME_CHANGE    "2.23.136.1.1.6.1"
#define CHAIN_DOCUMENT_TYPES "2.23.136.1.1.6.2"

/* Bits of security that every key must have, and every digest but SHA-1. */
#define CHAIN_MIN_BITS 80

/*
 * X509_V_OK, or OpenSSL's first error. Any anchor ends the chain, be it a root's or a link
 * certificate; untrusted ones, or NULL, may stand between. Strength is for the caller to judge.
 */
int chain_verify(X509 *certificate, STACK_OF(X509) * anchors, STACK_OF(X509) * untrusted,
		 int64_t now_ms);
bool chain_key_is_strong(X509 *certificate);

#endif
