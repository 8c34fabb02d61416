#include "servers.h"

#include <openssl/ssl.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/utc.h"
#include "handle.h"

#define SERVERS_EVERY_MS 60000

static void servers_take_earlier(struct servers_certificate *to, const X509 *cert)
{
	const int64_t ends_ms = cert ? 1000 * utc_from_asn1(X509_get0_notAfter(cert)) : 0;

	if (!ends_ms || (to->ends_ms && to->ends_ms <= ends_ms))
		return;
	to->ends_ms = ends_ms;
	to->lifetime_ms = ends_ms - 1000 * utc_from_asn1(X509_get0_notBefore(cert));
}

static void servers_keep(struct servers *servers, const struct servers_certificate *one)
{
	size_t i = 0;

	pthread_mutex_lock(&servers->lock);
	while (i < servers->n && strcmp(servers->list[i].name, one->name) != 0)
		i++;
	if (one->ends_ms && i < SERVERS_MAX) {
		servers->list[i] = *one;
		servers->n += i == servers->n;
	}
	pthread_mutex_unlock(&servers->lock);
}

void servers_note(void *ctx, PGconn *conn)
{
	struct servers_certificate server = {0}, own = {.name = "for this node (sslcert)"};
	const SSL *ssl = PQsslStruct(conn, "OpenSSL");
	const STACK_OF(X509) * chain;

	if (!ssl || !SSL_is_init_finished(ssl))
		return;
	chain = SSL_get0_verified_chain(ssl);
	snprintf(server.name, sizeof(server.name), "at %s:%s", PQhost(conn), PQport(conn));
	for (int i = 0; i < sk_X509_num(chain); i++)
		servers_take_earlier(&server, sk_X509_value(chain, i));
	servers_take_earlier(&own, SSL_get_certificate(ssl));
	servers_keep(ctx, &server);
	servers_keep(ctx, &own);
}

size_t servers_list(struct sharedlog *log, struct servers_certificate out[SERVERS_MAX])
{
	size_t n;

	pthread_mutex_lock(&log->servers.lock);
	n = log->servers.n;
	memcpy(out, log->servers.list, n * sizeof(*out));
	pthread_mutex_unlock(&log->servers.lock);
	return n;
}

/* The first connection finds the primary. The second begins behind it, and so passes all others. */
void servers_greet(struct sharedlog *log, int64_t deadline_ns)
{
	struct pg pg = {.on_dial = servers_note, .dial_ctx = &log->servers};
	struct servers_certificate known[SERVERS_MAX];
	const int64_t now_ms = clock_latest_ms();

	if (llabs(now_ms - log->servers.greeted_ms) < SERVERS_EVERY_MS || !servers_list(log, known))
		return;
	log->servers.greeted_ms = now_ms;
	for (int i = 0; i < 2 && !pg_open(&pg, log->options.conninfo, deadline_ns); i++)
		pg.server++;
	pg_close(&pg);
}
