/*
 * A client's certificate, private key and CA, read again when their files are renewed.
 *
 * Thread: one at a time.
 */
#ifndef NET_CLIENT_CREDENTIALS_H
#define NET_CLIENT_CREDENTIALS_H

#include "connection.h"

struct credentials {
	SSL_CTX *tls;
	char *certificate, *private_key, *ca;
	uint64_t stamp, refused; /* of the files in use, and of those that were refused last */
	int64_t retry_ns;        /* when refused files are tried again */
};

/* The caller calls credentials_deinit after a failure, too. */
int credentials_init(struct credentials *c, const struct biomatch_options *options,
		     struct fault *fault) BM_MUST_CHECK;
void credentials_deinit(struct credentials *c);
/*
 * True if tls was replaced. The former one stays while the files are incomplete, do not fit each
 * other, or have a certificate that is not valid now.
 */
bool credentials_renew(struct credentials *c);

#endif
