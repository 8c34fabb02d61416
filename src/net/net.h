/*
 * The gRPC server transport: TCP, TLS with required client certificates,
 * HTTP/2, gRPC framing, deadlines, cancellation, flow control and drain. It
 * moves messages as bytes and knows nothing of what they say. Unary calls may
 * also use the Connect protocol, over HTTP/2 or HTTP/1.1.
 *
 * Each loop thread owns an event_base and its connections from the handshake, which one
 * thread does for all of them, to the end.
 *
 * Thread: handler callbacks run on the loop thread of the call's connection and
 * must not block. net_call_send and net_call_finish may be called from any
 * thread.
 * Errors: those of a call become gRPC statuses; those of a connection close it.
 * Owns: a net_call lives until net_call_finish, which every opened call gets
 * exactly once, cancelled or not; after it the handler must not touch the call.
 *
 * A server ends in two steps, since its calls belong to the handler, too:
 * net_server_stop ends the threads and turns the server into a net_stopped. The
 * handler then finishes the calls it still has and closes what they use. Only
 * then may net_stopped_free give back their memory.
 */
#ifndef NET_NET_H
#define NET_NET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "biomatch/error.h"

#define NET_PEER_MAX        256
#define NET_TRACEPARENT_LEN 55

struct crls;
struct net_server;
struct ssl_ctx_st;
struct net_stopped;
struct net_call;

/* Who is at the other end, fixed by the TLS handshake. */
struct net_peer {
	char uri[NET_PEER_MAX]; /* the endpoint "biomatch://..." (certname.h); "" if none */
	char serial[64];        /* certificate serial number, hexadecimal */
	int64_t lifetime_ms;    /* the length of the certificate's validity */
	int64_t not_after_ms;   /* end of the certificate's validity */
	/* person is "" unless the certificate is personal. */
	char person[NET_PEER_MAX], title[NET_PEER_MAX], staff_id[NET_PEER_MAX];
	const char *impersonal;            /* static: the field at fault; NULL if none is */
	const struct x509_st *certificate; /* the connection's, so a call must not use it */
};

#define NET_STATUS_MESSAGE_MAX 1024
#define NET_STATUS_DETAILS_MAX 4096

/*
 * A status to end a call with. Clients refuse headers that are large, and with them
 * the whole answer: a longer message is cut, larger details are left out.
 */
struct net_status {
	enum grpc_status code;
	const char *message;     /* plain text, percent-encoded on the wire; NULL for none */
	struct bytes details;    /* google.rpc.Status for grpc-status-details-bin, or empty */
	uint64_t position;       /* for the trailer biomatch-position; 0 for none */
	const char *last_resort; /* static, for the trailer biomatch-last-resort; or NULL */
};

struct net_handler {
	void *ctx;
	/*
	 * Whether a peer whose certificate is good may stay; NULL for all. On a thread
	 * of its own, before any other callback. One that may not is still answered its first
	 * call, which can tell it why, and then its connection ends.
	 */
	bool (*admit)(void *ctx, const struct net_peer *peer);
	/*
	 * A peer has shown its certificate, and later its connection ends, after its
	 * calls were cancelled; NULL where that does not matter.
	 */
	void (*connection)(void *ctx, const struct net_peer *peer, bool began);
	/* Whether a peer's idle connection stays for another idle_ms; NULL for never. */
	bool (*keeps)(void *ctx, const struct net_peer *peer);
	/*
	 * A call's headers arrived. *state is to be the handler's own for it. A call that
	 * is not taken ends with BM_EUNIMPL, or BM_ENOMEM. max_message may be lowered
	 * from the server's limit.
	 */
	int (*open)(void *ctx, struct net_call *call, const char *path, size_t *max_message,
		    void **state);
	/* One whole message. data is malloc'ed and becomes the handler's. */
	void (*message)(void *ctx, void *state, uint8_t *data, size_t len);
	/* The client will send no more. */
	void (*half_close)(void *ctx, void *state);
	/* The client has taken all that was sent so far; NULL where that does not matter. */
	void (*sent)(void *ctx, void *state);
	/* The client is gone or gave up; net_call_finish is still owed. */
	void (*cancel)(void *ctx, void *state);
	/*
	 * The last callback of a call, exactly once, after net_call_finish took
	 * effect: no other follows, and state may be freed. Until then any callback
	 * may come, even while another thread finishes the call.
	 */
	void (*close)(void *ctx, void *state);
};

/* A file for browsers, borrowed as long as the server runs. */
struct net_file {
	const char *path, *type;
	struct bytes content;
};

/*
 * What a server for a page has beside calls. Its calls come in JSON (Connect) or as gRPC-Web,
 * and from its own page alone: the browser would show the client's certificate for any page.
 */
struct net_web {
	const struct net_file *files;
	size_t n_files;
};

struct net_options {
	const char *listen; /* "host:port", port 0 for any; or "fd:N" for a listening socket */
	const char *certificate, *private_key; /* PEM; the name of a key (keysource.h) */
	const char *client_ca;                 /* PEM; revocation lists in it are honoured */
	const char *crl;     /* PEM, revocation lists of those CAs; NULL for none */
	const char *own_crl; /* further lists, which need not exist or cover each CA; or NULL */
	struct crls
		*crls; /* collects the lists (crls.h); NULL if the server shares them with nobody */
	const char *endpoint_names; /* rules of certname.h, borrowed; NULL for none */
	bool allows_tls_1_2;
	bool json; /* also accepts Connect's unary calls in JSON, and HTTP/1.1; ignored with web */
	const struct net_web *web; /* borrowed; NULL: the server speaks gRPC */
	unsigned threads;
	const char *person_field, *title_field, *id_field; /* of a certificate, borrowed; or NULL */
	/*
	 * Further ones wait; half may be without a certificate yet. An endpoint that has a quarter
	 * gets more only while a quarter of all is free.
	 */
	unsigned max_connections;
	unsigned max_streams; /* per connection */
	size_t max_message;   /* bytes of one request message */
	/* Of requests that are not answered and answers that are not read, per connection; >=
	 * max_message */
	size_t max_connection_bytes;
	size_t max_total_bytes;    /* the same, over all connections; one endpoint has a quarter */
	unsigned connection_share; /* per cent of a loop's time for one connection, 1 to 100 */
	uint32_t handshake_ms;     /* limits the wait for the peer, from accept to TLS done */
	uint32_t idle_ms;          /* a connection without calls is closed after it */
	uint32_t request_ms;       /* absolute limit for a request, or for a message of a stream */
	uint32_t stall_ms;         /* a client that takes nothing for so long is gone */
};

int net_server_open(const struct net_options *options, const struct net_handler *handler,
		    struct net_server **out, char message[256]) BM_MUST_CHECK;
/* The port bound, for a listen port of 0. */
uint16_t net_server_port(const struct net_server *server);
/*
 * Reads the certificates and the revocation lists into a candidate, for SSL_CTX_free, and changes
 * nothing. Returns BM_ETLS if the server's certificate is not valid now, and the one in use is.
 */
int net_server_load(struct net_server *server, const struct net_options *options,
		    struct ssl_ctx_st **out, char message[256]) BM_MUST_CHECK;
/* An endpoint that has been connected before, with its certificate in PEM. */
struct net_remembered {
	struct net_remembered *next;
	const char *uri, *certificate;
};
/* What other certificate files would do to the endpoints. */
struct net_review {
	unsigned endpoints;    /* that have a good certificate now */
	unsigned locked_out;   /* the client CAs vouch for none of their certificates any more */
	bool locks_serial_out; /* the same for the certificate of this endpoint and serial number */
	bool has_unknown_root; /* the server's CA is neither its former one nor a client CA */
};
/*
 * Adds the connected and the remembered endpoints to a review, and changes nothing. What a list has
 * revoked is not counted. remembered, uri and serial may be NULL.
 */
int net_server_review(struct net_server *server, struct ssl_ctx_st *candidate,
		      const struct net_remembered *remembered, const char *uri, const char *serial,
		      struct net_review *out) BM_MUST_CHECK;
/*
 * Puts a candidate in force, and takes a reference to it. Open connections continue under the
 * server's certificate that they have seen. A connection whose own certificate is no longer good is
 * closed, and its calls are cancelled.
 */
int net_server_commit(struct net_server *server, const struct net_options *options,
		      struct ssl_ctx_st *candidate) BM_MUST_CHECK;
/* Closes the connections that a list in options.crls has revoked meanwhile. */
void net_server_recheck(struct net_server *server);
/* Returns the certificate in use, for X509_free, or NULL. */
struct x509_st *net_server_certificate(struct net_server *server);
/* If the server's key is in a token, signs with it. Any thread; the errors are those of pkcs11.h.
 */
int net_server_try_key(struct net_server *server) BM_MUST_CHECK;
/*
 * Loads the certificates as a server would. Returns BM_ETLS if they are unusable, or lock endpoints
 * out. Otherwise message may have a warning.
 */
int net_check_certificates(const struct net_options *options, char message[256]) BM_MUST_CHECK;
/*
 * Stops accepting, sends GOAWAY, lets calls finish for up to wait_ms, or until
 * hurry(ctx), asked several times a second, is true; NULL for never. Then closes what is
 * left and ends the threads. Calls still open have been cancelled. No new call is opened
 * from here on, and of the handler only close is called, by net_stopped_free.
 */
struct net_stopped *net_server_stop(struct net_server *server, uint32_t wait_ms,
				    bool (*hurry)(void *ctx), void *ctx) BM_MUST_CHECK;
/* Every call must have been finished. Until then net_server_stat still answers. */
void net_stopped_free(struct net_stopped *stopped);

/* Facts of a call, valid from open to finish. */
const struct net_peer *net_call_peer(const struct net_call *call);
/*
 * From open alone: the call only waits for news, for as long as its client likes. A connection with
 * no other calls is idle, and the call ends with it.
 */
void net_call_set_waiting(struct net_call *call);
/*
 * From open alone: any number of messages may come, for as long as the client likes. Of any other
 * call the whole request has to be there within request_ms, its end included.
 */
void net_call_set_streaming(struct net_call *call);
/* Monotonic deadline from grpc-timeout; CLOCK_FOREVER for none. */
int64_t net_call_deadline(const struct net_call *call);
/* The W3C traceparent header, "" where there is none or it is malformed. */
const char *net_call_traceparent(const struct net_call *call);
/* The version in a user-agent of the form "biomatch/VERSION"; "" for any other client. */
const char *net_call_version(const struct net_call *call);
/* The header biomatch-at-least: a position that the client has seen; 0 for none. */
uint64_t net_call_at_least(const struct net_call *call);
/* True if the call uses the Connect protocol: it has one message in each direction. */
bool net_call_is_unary(const struct net_call *call);
/* True if its messages are JSON. A request may then be a third above max_message, for base64. */
bool net_call_is_json(const struct net_call *call);
/* The charset of that JSON, from unicode_find_charset. */
const char *net_call_charset(const struct net_call *call);
/* True once the client is gone. Any thread. */
bool net_call_cancelled(const struct net_call *call);

/*
 * Sends one message; data is malloc'ed and becomes net's. Any thread. Where there
 * is no memory, or the client leaves more than max_connection_bytes unread, or
 * streams further messages while it leaves much of its answers unread, the call ends
 * with RESOURCE_EXHAUSTED instead.
 */
void net_call_send(struct net_call *call, uint8_t *data, size_t len);
/* Ends the call; strings and bytes are copied. Any thread. The call is gone. */
void net_call_finish(struct net_call *call, const struct net_status *status);

struct net_stat {
	unsigned connections, handshaking;
	uint64_t accepted, handshakes, handshake_failures, calls, bytes_held;
	uint64_t expired; /* handshakes that failed because the peer's certificate had ended */
	uint64_t revoked; /* connections closed because their certificate was no longer good */
	uint64_t rests;   /* times that a connection had had more than its share and had to wait */
	unsigned calls_open;
	/* Ends of validity, wall clock: the certificate's and, of the client CAs, the first and
	 * last. */
	int64_t certificate_ends_ms, client_ca_ends_ms, client_cas_end_ms;
	/* The second lifetime is that of the client CA that expires first. */
	int64_t certificate_lifetime_ms, client_ca_lifetime_ms;
	int64_t crl_lifetime_ms;
	int64_t crl_ends_ms;   /* when the first revocation list ought to be replaced; 0 without */
	unsigned cas_unlisted; /* client CAs without a revocation list, where others have one */
	uint32_t late_ms;      /* of the slowest loop, behind its next sweep */
};
void net_server_stat(struct net_server *server, struct net_stat *out);
/*
 * Shows every endpoint that is connected, once: of several certificates, the one that ends last. No
 * endpoint comes or goes meanwhile, so see must be quick, and call nothing of net's.
 */
void net_server_peers(struct net_server *server,
		      void (*see)(void *ctx, const struct net_peer *peer), void *ctx);

#endif
