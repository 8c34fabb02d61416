/*
 * Certificates in PEM, as texts and as lists.
 *
 * Thread: any.  Errors: NULL.  Owns: nothing; the caller frees each result, except a signer.
 */
#ifndef BASE_CERTS_H
#define BASE_CERTS_H

#include <openssl/x509.h>

/* Returns the first certificate of a text. */
X509 *certs_parse_first(const char *text);
/* These two return all certificates before the first damaged one. */
STACK_OF(X509) * certs_parse(const char *text);
STACK_OF(X509) * certs_read(const char *path);
void certs_free(STACK_OF(X509) * certs);

char *certs_format_one(const X509 *cert);
char *certs_format(const STACK_OF(X509) * certs);

/* Returns the one among the CAs that has signed the certificate. */
X509 *certs_find_signer(const STACK_OF(X509) * cas, X509 *cert);

#endif
