/*
 * What all threads of a server share: options and handler, which do not change, the TLS context,
 * counters, and the places of endpoints.
 *
 * Thread: any.
 */
#ifndef NET_CORE_H
#define NET_CORE_H

#include <openssl/ssl.h>
#include <pthread.h>
#include <stdatomic.h>

#include "net.h"

/* Buckets of endpoints that are connected. */
#define CORE_PLACES 1024

struct loop;
struct place;

struct net_core {
	struct net_options options;
	struct net_handler handler;

	struct loop **gzip; /* options.threads threads that decompress requests */
	atomic_uint gzip_turn;

	pthread_mutex_t tls_lock;
	SSL_CTX *tls;

	pthread_mutex_t lock; /* places, and the wait for the last connection */
	pthread_cond_t emptied;
	struct place *places[CORE_PLACES];

	/* How long a peer may keep the service waiting: stall_ms, and less while it drains. */
	atomic_uint patience_ms;
	atomic_uint connections, handshaking, calls_open;
	atomic_ullong accepted, handshakes, handshake_failures, expired, revoked, calls;
	atomic_ullong bytes_held, rests;
};

void core_init(struct net_core *core, const struct net_options *options,
	       const struct net_handler *handler);
void core_deinit(struct net_core *core);

/* The present context, with a reference of the caller's. */
SSL_CTX *core_tls(struct net_core *core);
/* Gives it a new one, and returns the one before with its reference. */
SSL_CTX *core_set_tls(struct net_core *core, SSL_CTX *tls) BM_MUST_CHECK;

/* Whether a peer that has not moved since then is given up. */
bool core_gives_up(const struct net_core *core, int64_t since_ns, int64_t now_ns);
/* Closes the socket of a connection that was counted. */
void core_close_socket(struct net_core *core, int fd);
/*
 * Waits until every connection is closed, the time is up, or hurry(ctx) is true; NULL for
 * never.
 */
void core_wait_until_empty(struct net_core *core, uint32_t wait_ms, bool (*hurry)(void *ctx),
			   void *ctx);

/*
 * Places are there for all endpoints, so that none may have more than a share of them while they
 * are scarce. An endpoint is the name in its certificate or, where that has none, the certificate.
 * BM_EBUSY where it has its share.
 */
int place_take(struct net_core *core, const struct net_peer *peer, const SSL *ssl,
	       struct place **out) BM_MUST_CHECK;
/* See net_server_peers. */
void places_see(struct net_core *core, void (*see)(void *ctx, const struct net_peer *peer),
		void *ctx);
/* The certificate of a connection, with the further ones that the peer has sent. */
struct shown {
	struct shown *next;
	X509 *certificate;
	STACK_OF(X509) * chain; /* may be NULL */
	char serial[64];
	char name[]; /* of the endpoint */
};
/* Takes references of its own. Returns NULL if memory is out. */
struct shown *shown_new(const char *name, const char *serial, X509 *certificate,
			STACK_OF(X509) * chain);
/* Lists those of the connected endpoints, for shown_free. */
int places_copy(struct net_core *core, struct shown **out) BM_MUST_CHECK;
void shown_free(struct shown *list);
/* place is NULL for none. */
void place_give(struct net_core *core, struct place *place, const struct net_peer *peer);
/* A call that holds bytes outlives its connection, and ends. */
void place_keep(struct net_core *core, struct place *place);
void place_leave(struct net_core *core, struct place *place);

enum place_need {
	PLACE_SURE, /* is never refused */
	PLACE_USUAL,
	PLACE_LARGE, /* leaves the last quarter of all bytes to the others */
};

/*
 * Counts bytes that are held for an endpoint. Returns false if it has its share of them, or if
 * there are too many in all.
 */
bool place_hold(struct net_core *core, struct place *place, size_t bytes, enum place_need need);
void place_release(struct net_core *core, struct place *place, size_t bytes);

#endif
