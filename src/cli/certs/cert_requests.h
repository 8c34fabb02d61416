/* The certificate requests of one file: any number of them, in DER or in PEM of any encoding. */
#ifndef CLI_CERT_REQUESTS_H
#define CLI_CERT_REQUESTS_H

#include <openssl/x509.h>

#include "biomatch/error.h"

struct cert_requests {
	X509_REQ **list; /* in the order of the file; a damaged request is NULL */
	size_t n, room;
};

/* Returns BM_EIO or BM_ENOMEM, with errno. Release the requests after a failure, too. */
int cert_requests_init(struct cert_requests *requests, const char *path) BM_MUST_CHECK;
void cert_requests_deinit(struct cert_requests *requests);

#endif
