/*
 * The gateway's TLS side: its certificate and key, for TLS 1.3 and, if allowed, TLS 1.2.
 *
 * Thread: any.  Errors: BM_ETLS with the reason in the message.
 */
#ifndef GATEWAY_OSIA_IDENTITY_H
#define GATEWAY_OSIA_IDENTITY_H

#include <openssl/ssl.h>
#include <stdbool.h>

#include "biomatch/error.h"

/*
 * Reads PEM files. With a CA, clients need a certificate of it; NULL for none. The caller frees the
 * context.
 */
int identity_open(const char *certificate, const char *private_key, const char *client_ca,
		  bool allows_tls_1_2, SSL_CTX **out, char message[256]) BM_MUST_CHECK;

#endif
