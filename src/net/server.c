#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/pkcs11.h"
#include "base/tlsconf.h"
#include "lobby.h"
#include "tls.h"

/*
 * The lobby runs at low priority, and connected peers do not need it. It counts as late only after
 * this time, so that the watchdog still ends a daemon that nobody can connect to.
 */
#define SERVER_LOBBY_GRACE_NS (300 * CLOCK_NS_PER_SEC)

struct net_server {
	struct net_core core;
	struct lobby *lobby;
	struct conns **conns; /* core.options.threads of them */
};

/* Ends the threads and the connections, calls cancelled; the lobby first: the others get what it
 * gives. */
static void server_join(struct net_server *server)
{
	if (server->lobby)
		lobby_join(server->lobby);
	for (unsigned i = 0; server->conns && i < server->core.options.threads; i++) {
		if (server->conns[i])
			conns_join(server->conns[i]);
	}
	for (unsigned i = 0; server->core.gzip && i < server->core.options.threads; i++) {
		if (server->core.gzip[i])
			loop_join(server->core.gzip[i]);
	}
}

static void server_free(struct net_server *server)
{
	for (unsigned i = 0; server->conns && i < server->core.options.threads; i++)
		conns_close(server->conns[i]);
	for (unsigned i = 0; server->core.gzip && i < server->core.options.threads; i++)
		loop_close(server->core.gzip[i]);
	free(server->core.gzip);
	lobby_close(server->lobby);
	core_deinit(&server->core);
	free(server->conns);
	free(server);
}

static int server_start_gzip(struct net_core *core)
{
	const struct loop_options options = {.name = "gzip", .behind = true};
	int error = 0;

	core->gzip = calloc(core->options.threads, sizeof(struct loop *));
	if (!core->gzip)
		return BM_ENOMEM;
	for (unsigned i = 0; !error && i < core->options.threads; i++)
		error = loop_open(&options, &core->gzip[i]) ?: loop_start(core->gzip[i]);
	return error;
}

static int server_start(struct net_server *server, char message[256])
{
	const unsigned n = server->core.options.threads;
	int error = 0;

	server->conns = calloc(n, sizeof(*server->conns));
	if (!server->conns)
		return BM_ENOMEM;
	for (unsigned i = 0; !error && i < n; i++)
		error = conns_open(&server->core, i, &server->conns[i]);
	if (!error)
		error = lobby_open(&server->core, server->conns, n, &server->lobby, message);
	/* The lobby last: if a thread cannot be started, no client has been accepted yet. */
	for (unsigned i = 0; !error && i < n; i++)
		error = conns_start(server->conns[i]);
	return error ? error : lobby_start(server->lobby);
}

int net_server_open(const struct net_options *options, const struct net_handler *handler,
		    struct net_server **out, char message[256])
{
	struct net_server *server = calloc(1, sizeof(*server));
	int error;

	if (!server)
		return BM_ENOMEM;
	core_init(&server->core, options, handler);
	error = tls_context(options, NULL, &server->core.tls, message);
	if (!error)
		error = server_start_gzip(&server->core);
	if (!error)
		error = server_start(server, message);
	if (error) {
		server_join(server);
		server_free(server);
		return error;
	}
	*out = server;
	return 0;
}

uint16_t net_server_port(const struct net_server *server)
{
	return lobby_port(server->lobby);
}

int net_server_load(struct net_server *server, const struct net_options *options, SSL_CTX **out,
		    char message[256])
{
	SSL_CTX *before = core_tls(&server->core), *candidate = NULL;
	int error = tls_context(options, before, &candidate, message);

	/* With an expired one, nobody could connect any more. */
	if (!error && tlsconf_is_current(before) && !tlsconf_is_current(candidate)) {
		snprintf(message, 256,
			 "%.120s: has ended or is not valid yet; the former one stays",
			 options->certificate);
		SSL_CTX_free(candidate);
		error = BM_ETLS;
	}
	if (!error)
		*out = candidate;
	SSL_CTX_free(before);
	return error;
}

int net_server_review(struct net_server *server, SSL_CTX *candidate,
		      const struct net_remembered *remembered, const char *uri, const char *serial,
		      struct net_review *out)
{
	return tls_review(&server->core, candidate, remembered, uri, serial, out);
}

int net_server_commit(struct net_server *server, const struct net_options *options,
		      SSL_CTX *candidate)
{
	SSL_CTX *before = core_tls(&server->core);
	const int error = revocation_commit(SSL_CTX_get_cert_store(candidate),
					    SSL_CTX_get_cert_store(before), options);

	SSL_CTX_free(before);
	if (error || SSL_CTX_up_ref(candidate) != 1)
		return error ?: BM_ENOMEM;
	/* Connections that use the one before hold references of their own. */
	SSL_CTX_free(core_set_tls(&server->core, candidate));
	net_server_recheck(server);
	return 0;
}

void net_server_recheck(struct net_server *server)
{
	for (unsigned i = 0; i < server->core.options.threads; i++)
		conns_recheck(server->conns[i]);
}

struct x509_st *net_server_certificate(struct net_server *server)
{
	SSL_CTX *tls = core_tls(&server->core);
	X509 *certificate = SSL_CTX_get0_certificate(tls);

	if (certificate && !X509_up_ref(certificate))
		certificate = NULL;
	SSL_CTX_free(tls);
	return certificate;
}

int net_server_try_key(struct net_server *server)
{
	SSL_CTX *tls = core_tls(&server->core);
	const int error = pkcs11_try_pkey(SSL_CTX_get0_privatekey(tls));

	SSL_CTX_free(tls);
	return error;
}

/* What is left of a server whose threads have ended; a type of its own, so that nobody frees a
 * running one. */
struct net_stopped {
	struct net_server server;
};

struct net_stopped *net_server_stop(struct net_server *server, uint32_t wait_ms,
				    bool (*hurry)(void *ctx), void *ctx)
{
	if (wait_ms) {
		/* Nobody who keeps silent, or reads nothing, holds up the end for all of that time.
		 */
		if (wait_ms / 4 < server->core.options.stall_ms)
			atomic_store(&server->core.patience_ms, wait_ms / 4);
		lobby_drain(server->lobby);
		for (unsigned i = 0; i < server->core.options.threads; i++)
			conns_drain(server->conns[i]);
	}
	core_wait_until_empty(&server->core, wait_ms, hurry, ctx);
	server_join(server);
	return (struct net_stopped *)server;
}

void net_stopped_free(struct net_stopped *stopped)
{
	struct net_server *server = &stopped->server;

	/* What calls were finished with since. */
	for (unsigned i = 0; i < server->core.options.threads; i++)
		conns_do_inbox(server->conns[i]);
	server_free(server);
}

static uint32_t server_late_ms(struct net_server *server)
{
	int64_t now = clock_monotonic_ns();
	uint32_t most = loop_late_ms(lobby_loop(server->lobby), now - SERVER_LOBBY_GRACE_NS);

	for (unsigned i = 0; i < server->core.options.threads; i++) {
		uint32_t late = loop_late_ms(conns_loop(server->conns[i]), now);

		most = late > most ? late : most;
	}
	return most;
}

void net_server_peers(struct net_server *server,
		      void (*see)(void *ctx, const struct net_peer *peer), void *ctx)
{
	places_see(&server->core, see, ctx);
}

void net_server_stat(struct net_server *server, struct net_stat *out)
{
	struct net_core *core = &server->core;
	SSL_CTX *tls = core_tls(core);

	*out = (struct net_stat){
		.connections = atomic_load(&core->connections),
		.handshaking = atomic_load(&core->handshaking),
		.accepted = atomic_load(&core->accepted),
		.handshakes = atomic_load(&core->handshakes),
		.handshake_failures = atomic_load(&core->handshake_failures),
		.expired = atomic_load(&core->expired),
		.revoked = atomic_load(&core->revoked),
		.rests = atomic_load(&core->rests),
		.calls = atomic_load(&core->calls),
		.bytes_held = atomic_load(&core->bytes_held),
		.calls_open = atomic_load(&core->calls_open),
		.certificate_ends_ms =
			tls_time_ms(X509_get0_notAfter(SSL_CTX_get0_certificate(tls))),
		.certificate_lifetime_ms = tls_lifetime_ms(SSL_CTX_get0_certificate(tls)),
		.client_ca_lifetime_ms = tls_client_ca_lifetime_ms(tls),
		.cas_unlisted = revocation_count_unlisted(SSL_CTX_get_cert_store(tls)),
		.late_ms = server_late_ms(server),
	};
	out->crl_ends_ms = revocation_ends_ms(SSL_CTX_get_cert_store(tls), &out->crl_lifetime_ms);
	tls_client_cas_end_ms(tls, &out->client_ca_ends_ms, &out->client_cas_end_ms);
	SSL_CTX_free(tls);
}
