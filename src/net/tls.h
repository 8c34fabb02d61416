/*
 * TLS: the server's context, who is at the other end, and certificates that a CA has revoked.
 *
 * Thread: any; a connection's SSL is its loop's.
 */
#ifndef NET_TLS_H
#define NET_TLS_H

#include <openssl/ssl.h>

#include "meter.h"
#include "net.h"

/* before is the context in use, NULL at a start. */
int tls_context(const struct net_options *options, SSL_CTX *before, SSL_CTX **out,
		char message[256]) BM_MUST_CHECK;
/* Sets which chains a store of client CAs accepts. */
void tls_limit_chains(X509_STORE *store);
/* Reads who is at the other end. */
int tls_peer(SSL *ssl, struct net_peer *out) BM_MUST_CHECK;
/*
 * Returns why the peer's certificate or version of TLS was refused, and what that certificate
 * claims, as far as it can be read. NULL if neither was refused.
 */
const char *tls_refusal(SSL *ssl, struct net_peer *out);
/*
 * From here on the peer pays for changes of keys as it does for frames; the meter lives as long as
 * the connection.
 */
void tls_set_meter(SSL *ssl, struct net_meter *meter);

/* revocation.c */
/*
 * Adds the lists of the files to those seen before (crls.h), and lets the store apply them to every
 * certificate of a chain. before is NULL at a start; otherwise its lists stay as they are. Returns
 * BM_ETLS for a file without a list, or for a list that none of the CAs has signed. The same holds
 * for a CA without a list beside others, unless this is a start or it had none before either.
 */
int revocation_load(X509_STORE *store, X509_STORE *before, const struct net_options *options,
		    char message[256]) BM_MUST_CHECK;
/* Adds the files' lists to those in force, and lets a store that was loaded beside `before` use
 * them. */
int revocation_commit(X509_STORE *store, X509_STORE *before,
		      const struct net_options *options) BM_MUST_CHECK;
/* Returns the next client CA, or NULL. *at is 0 at first. */
X509 *tls_next_ca(X509_STORE *store, int *at);
/* Returns whether the CA needs a list and has none. */
bool revocation_locks_out(X509_STORE *store, const X509 *ca);
/* Returns the number of such CAs. */
unsigned revocation_count_unlisted(X509_STORE *store);
/* Returns whether a client's certificate is good now. chain has its further ones, or is NULL. */
bool tls_verify_client(X509_STORE *store, X509 *certificate, STACK_OF(X509) * chain);
/* True when the peer's certificate is good under these CAs and lists, now. */
bool revocation_trusts(X509_STORE *store, SSL *ssl);

/* tls_review.c: see net_server_review. */
struct net_core;
int tls_review(struct net_core *core, SSL_CTX *candidate, const struct net_remembered *remembered,
	       const char *uri, const char *serial, struct net_review *out) BM_MUST_CHECK;

/* tls_person.c: adds name and title to the peer that tls_peer has read, if it has both. */
void tls_read_person(const SSL *ssl, const struct net_options *options, struct net_peer *peer);

/* ends.c */
/* Milliseconds since 1970; 0 for an invalid time. */
int64_t tls_time_ms(const ASN1_TIME *time);
int64_t tls_lifetime_ms(const X509 *certificate);
/* Returns the lifetime of the client CA that ends first. */
int64_t tls_client_ca_lifetime_ms(SSL_CTX *tls);
/* When the first of the client CAs ends, and the last. */
void tls_client_cas_end_ms(SSL_CTX *tls, int64_t *first, int64_t *last);
/* When the first of the lists ought to have been replaced; 0 without a list. */
int64_t revocation_ends_ms(X509_STORE *store, int64_t *lifetime_ms);

#endif
