/*
 * What links a certificate to its renewals, and a CA to the CA that replaces it.
 *
 * Thread: any.  Errors: false or NULL if OpenSSL fails.  Owns: nothing.
 */
#ifndef BASE_LINEAGE_H
#define BASE_LINEAGE_H

#include <limits.h>
#include <openssl/x509.h>
#include <stdbool.h>

#include "biomatch/error.h"
#include "clock.h"

/* Room for 20 bytes in hexadecimal. */
#define LINEAGE_HEX 41
/* A machine that has not connected for this long gets no renewal. */
#define LINEAGE_SILENT_S (90 * CLOCK_DAY_S)

/* Writes the hash of all that a renewal keeps: key, subject, alternative names and uses. */
bool lineage_id(const X509 *cert, char out[LINEAGE_HEX]) BM_MUST_CHECK;

/*
 * A revocation list names a key by a serial number that is made of the key's SHA-256. That revokes
 * all certificates of the key, also those which the CA's record lacks.
 */
void lineage_serial_of_hash(const char *hex, char out[LINEAGE_HEX]);
bool lineage_key_serial(const X509 *cert, char out[LINEAGE_HEX]) BM_MUST_CHECK;
/* Reads a serial number in hexadecimal. The caller frees it. */
ASN1_INTEGER *lineage_parse_serial(const char *hex);

/* Adds the former CA's signature of a new CA's key to the new certificate, before it is signed. */
bool lineage_endorse(X509 *next, EVP_PKEY *former) BM_MUST_CHECK;
bool lineage_endorses(const X509 *former, const X509 *next);
/* Returns whether a CA has such a signature, without checking it. */
bool lineage_is_successor(const X509 *ca);
/* Returns whether `former` has endorsed one of these CAs. */
bool lineage_has_successor(const X509 *former, const STACK_OF(X509) * cas);
/* Returns whether a CA may renew what `former` has issued: it is that CA, or its successor. */
bool lineage_inherits(const X509 *ca, const X509 *former);
/*
 * Returns whether `later` is from the CA of `cert`, or from its successor. Without the first CA in
 * `cas`, both must name the same issuer and its key. The CAs need not be trusted.
 */
bool lineage_continues(X509 *later, X509 *cert, const STACK_OF(X509) * cas);

/* Names the file in which the CA leaves renewals for the daemon: ca.renewed beside its ca.pem. */
const char *lineage_renewed_path(const char *ca, char out[PATH_MAX]);

#endif
