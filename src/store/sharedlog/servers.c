#include "servers.h"

#include <dlfcn.h>
#include <openssl/ssl.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/utc.h"
#include "handle.h"

#define SERVERS_EVERY_MS 60000

/* libpq may use another OpenSSL than this program, and only that one can read its objects. */
static struct {
	pthread_once_t once;
	bool is_found;
	__typeof__(&SSL_is_init_finished) SSL_is_init_finished;
	__typeof__(&SSL_get0_verified_chain) SSL_get0_verified_chain;
	__typeof__(&SSL_get_certificate) SSL_get_certificate;
	__typeof__(&OPENSSL_sk_num) OPENSSL_sk_num;
	__typeof__(&OPENSSL_sk_value) OPENSSL_sk_value;
	__typeof__(&X509_get0_notBefore) X509_get0_notBefore;
	__typeof__(&X509_get0_notAfter) X509_get0_notAfter;
} pq_tls = {.once = PTHREAD_ONCE_INIT};

#define SERVERS_FIND(library, name) (pq_tls.name = (__typeof__(pq_tls.name))dlsym(library, #name))

/* A handle's search covers the libraries that it needs. It stays open until the process ends. */
static void servers_find_tls(void)
{
	Dl_info info;
	void *libpq = RTLD_DEFAULT;

	if (dladdr((void *)PQsslStruct, &info))
		libpq = dlopen(info.dli_fname, RTLD_NOW | RTLD_NOLOAD);
	pq_tls.is_found =
		SERVERS_FIND(libpq, SSL_is_init_finished) &&
		SERVERS_FIND(libpq, SSL_get0_verified_chain) &&
		SERVERS_FIND(libpq, SSL_get_certificate) && SERVERS_FIND(libpq, OPENSSL_sk_num) &&
		SERVERS_FIND(libpq, OPENSSL_sk_value) && SERVERS_FIND(libpq, X509_get0_notBefore) &&
		SERVERS_FIND(libpq, X509_get0_notAfter);
}

static void servers_take_earlier(struct servers_certificate *to, const X509 *cert)
{
	const int64_t ends_ms = cert ? 1000 * utc_from_asn1(pq_tls.X509_get0_notAfter(cert)) : 0;

	if (!ends_ms || (to->ends_ms && to->ends_ms <= ends_ms))
		return;
	to->ends_ms = ends_ms;
	to->lifetime_ms = ends_ms - 1000 * utc_from_asn1(pq_tls.X509_get0_notBefore(cert));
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
	const OPENSSL_STACK *chain;

	if (!ssl || pthread_once(&pq_tls.once, servers_find_tls) || !pq_tls.is_found ||
	    !pq_tls.SSL_is_init_finished(ssl))
		return;
	chain = (const OPENSSL_STACK *)pq_tls.SSL_get0_verified_chain(ssl);
	snprintf(server.name, sizeof(server.name), "at %s:%s", PQhost(conn), PQport(conn));
	for (int i = 0; i < pq_tls.OPENSSL_sk_num(chain); i++)
		servers_take_earlier(&server, pq_tls.OPENSSL_sk_value(chain, i));
	servers_take_earlier(&own, pq_tls.SSL_get_certificate(ssl));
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
