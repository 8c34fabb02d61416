/*
 * The pages of the operators' port: metrics, liveness, readiness, the live page.
 *
 * Thread: opened on the main thread, rendered on the console's.
 */
#ifndef DAEMON_OPS_H
#define DAEMON_OPS_H

#include <stdatomic.h>
#include <stdbool.h>

#include "json_page.h"
#include "net/net.h"
#include "page.h"
#include "service/service.h"
#include "status.h"
#include "trends.h"
#include "watch/console/console.h"
#include "watch/metrics/metrics.h"

/* Pages that are rendered: metrics, liveness, readiness, status, estate and live figures. */
#define OPS_FACTS 8

/* The most options that the configuration may have. */
#define OPS_OPTIONS 160

/* The parts that the pages look at; borrowed until the console is closed. */
struct ops {
	const struct conf *conf;
	struct db *db;
	struct gallery_store *store;
	struct writer *writer;
	struct service *service;
	struct net_server *net, *officers; /* officers: NULL for none */
	struct metrics *metrics;
	struct status *status;
	struct trends *trends;
	int64_t started_ms;
	/* Set by the main thread: the newest file was refused, the former one is in use. */
	atomic_bool policy_refused, certificates_refused, documents_refused;
	/* Set by the main thread, for each of conf_rows: the file's value is not in force. */
	atomic_bool needs_restart[OPS_OPTIONS];
	/* The key is in a token, and its last trial signature has failed (tokens.h). */
	atomic_bool server_key_fails, audit_key_fails;
	struct console_page pages[OPS_FACTS + PAGE_FILES];
};

/* The parts whose threads are watched. */
#define OPS_PARTS 7

struct ops_part {
	const char *name, *reason; /* reason: what /readyz says if it hangs */
	uint32_t late_ms;          /* of its slowest thread; see pulse.h */
};

/* parts.c */
/* Of the gRPC port and the officers' page together. */
void ops_net_stat(const struct ops *ops, struct net_stat *out);
void ops_look(const struct ops *ops, struct ops_part parts[OPS_PARTS]);
/* Whether the part hangs, so that only a restart helps. */
bool ops_part_hangs(const struct ops_part *part);

/* ready.c */
/* Reasons that readiness may have at once. */
#define OPS_REASONS (OPS_PARTS + 7)

/*
 * What keeps the daemon from doing all of its work: the one answer that /readyz, /status, the
 * metrics and systemd get. Any thread.
 */
size_t ops_not_ready(const struct ops *ops, const char *reasons[OPS_REASONS]);
bool ops_is_ready(const struct ops *ops);
/* No client can connect: the server's certificate has ended, or every client CA. */
#define OPS_CERTIFICATE_EXPIRED "CERTIFICATE_EXPIRED"
/* Returns an object with these reasons, and with which store of a pair has more. */
json_t *ops_ready_json(const struct ops *ops, const char *const *reasons, size_t n);

/* ops.c */
int ops_open(struct ops *ops, const char *listen, const char *names, struct console **out,
	     char message[256]) BM_MUST_CHECK;

/* scrape.c: the page of metrics. Returns the HTTP status. */
int ops_render_metrics(void *ctx, FILE *out);

#endif
