/*
 * One verified revocation list, and the order among the lists of a CA.
 *
 * Thread: any; a list does not change after crl_init.
 * Errors: BM_EINVAL for bytes that are no list, BM_ETLS if none of the CAs has signed it;
 * BM_ENOMEM. Owns: a copy of the bytes. It borrows its CA.
 */
#ifndef BASE_CRL_H
#define BASE_CRL_H

#include <openssl/x509.h>
#include <stdbool.h>

#include "biomatch/error.h"
#include "bytes.h"

/* A longer list is neither stored nor sent, so each server needs its file. */
#define CRL_SHARED_MAX ((size_t)8 << 20)

/* The beginning of the SHA-256 of a list's DER. */
struct crl_id {
	uint8_t bytes[20];
};

struct crl {
	struct crl_id id;
	uint8_t *der;
	size_t len;
	X509_CRL *parsed;
	const X509 *ca;
	ASN1_INTEGER *number;     /* NULL if it has none */
	int64_t made_ms, ends_ms; /* this update and the next; 0 for none */
	bool is_final; /* `biomatch cert revoke` has made it, which never drops an entry */
};

int crl_identify(struct bytes der, struct crl_id *out) BM_MUST_CHECK;
/* Call crl_deinit after a failure, too. */
int crl_init(struct crl *crl, struct bytes der, const STACK_OF(X509) * cas) BM_MUST_CHECK;
/* The copy borrows the same CA. Call crl_deinit after a failure, too. */
int crl_init_copy(struct crl *crl, const struct crl *from) BM_MUST_CHECK;
void crl_deinit(struct crl *crl);

/* Compares names and keys: a CA that is renewed with another key has lists of its own. */
bool crl_same_ca(const X509 *a, const X509 *b);
/*
 * Returns whether `later` makes `former` needless. Both must have the same CA and scope, and
 * neither the number nor the date may go back. A final list is replaced only by one with all its
 * entries, because two copies of a CA may each have revoked something. Every server finds the same
 * order.
 */
bool crl_replaces(const struct crl *later, const struct crl *former);

#endif
