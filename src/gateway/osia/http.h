/*
 * The HTTPS server: TLS 1.3 and HTTP/1.1 by libevent. It hands over whole requests; each is
 * answered once, by any thread.
 *
 * What a client can take is limited: connections, bytes of a head and of a body, and the time in
 * which a request must have arrived and in which its answer must have been read, however slowly
 * the bytes flow.
 *
 * Thread: http_open, http_reload and http_close from one; handle runs on the server's thread.
 * Errors: BM_ENET, BM_ETLS with the reason in the message; BM_ENOMEM.
 * Owns: a request and its texts, until it is answered.
 */
#ifndef GATEWAY_OSIA_HTTP_H
#define GATEWAY_OSIA_HTTP_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "biomatch/error.h"

struct crls;
struct http_server;

struct http_request {
	const char *method;
	const char *path, *query;           /* percent-encoded; query is NULL without a "?" */
	const char *authorization, *accept; /* "" where there is no such header */
	const char *charset;                /* of the body, from unicode_find_charset */
	struct bytes body;
};

struct http_reply {
	int status;
	const char *type;     /* Content-Type; NULL without a body */
	const char *reason;   /* the header Biomatch-Reason; NULL for none */
	const char *case_id;  /* the header Biomatch-Case; NULL for none */
	bool is_waiting;      /* adds the header Biomatch-Write */
	unsigned retry_after; /* seconds; 0 for no such header */
	void *body;           /* from malloc; freed here */
	size_t len;
};

struct http_options {
	const char *listen;
	const char *certificate, *private_key, *client_ca; /* PEM files; no CA is NULL */
	struct crls *crls; /* for the clients of that CA; NULL for none */
	bool allows_tls_1_2;
	/* Whose pages may ask and read answers, separated by commas or spaces; NULL for none. */
	const char *origins;
	unsigned max_connections;
	uint64_t max_body;
	uint32_t request_ms;
	/* Must not block. */
	void (*handle)(void *ctx, struct http_request *request);
	void *ctx;
};

int http_open(const struct http_options *options, struct http_server **out,
	      char message[256]) BM_MUST_CHECK;
uint16_t http_port(const struct http_server *server);
/* Reads the certificate again, for new connections. On failure the former one stays. */
int http_reload(struct http_server *server, char message[256]) BM_MUST_CHECK;
/* The request is gone then; of the reply only the body is kept. */
void http_answer(struct http_request *request, const struct http_reply *reply);
/* Accepts nothing more, and returns once every request is answered and its answer sent. */
void http_close(struct http_server *server);

#endif
