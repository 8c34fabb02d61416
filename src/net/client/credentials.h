/*
 * A client's certificate, private key and CAs, read again when their files change. The former
 * certificate and key are kept until a service has accepted the new ones. The former CAs are not:
 * whoever removes a CA no longer trusts it.
 *
 * Thread: any, so that several clients can share them.
 */
#ifndef NET_CLIENT_CREDENTIALS_H
#define NET_CLIENT_CREDENTIALS_H

#include "connection.h"
#include "lasting.h"

/* The credentials at one moment. */
struct credentials_view {
	SSL_CTX *newest;
	SSL_CTX *former; /* NULL unless the newest files are on trial */
	uint64_t stamp;  /* of the newest files */
};

/*
 * Reads the files even if they are unchanged, since a key in a token may have lost its session.
 * Fails only if they have never been usable.
 */
int credentials_read(struct credentials *c, struct fault *fault) BM_MUST_CHECK;
/*
 * Reads changed files, and returns the stamp of the newest usable ones. Files are not usable if
 * they are incomplete, do not fit each other, or have a certificate that is not valid now.
 */
uint64_t credentials_renew(struct credentials *c);
struct credentials_view credentials_hold(struct credentials *c);
void credentials_release(const struct credentials_view *view);
/* Ends the trial: a service has accepted the newest files of this view. */
void credentials_accept(struct credentials *c, const struct credentials_view *view);

#endif
