/* The page of metrics. This file adds those of the process, the store and the network. */
#include <math.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "base/clock.h"
#include "base/conf/conf.h"
#include "base/steady.h"
#include "base/version.h"
#include "calendar.h"
#include "days_left.h"
#include "match/score/score.h"
#include "ops.h"
#include "store/audit/audit.h"
#include "store/audit/index.h"
#include "store/changes/changes.h"
#include "store/db/damage.h"
#include "store/db/usage.h"
#include "store/gallery/gallery.h"
#include "store/writer/budget.h"
#include "store/writer/jobs.h"
#include "store/writer/writer.h"
#include "watch/metrics/scrape.h"

static void scrape_write_build(const struct ops *ops, struct scrape *out)
{
	const struct pack *pack = service_pack(ops->service);

	metric_build_info(out, bm_version, score_kernel()->name, pack->model, pack->calibration_id,
			  1);
	metric_process_start_time_seconds(out, (double)ops->started_ms / 1000);
}

static void scrape_write_process(struct scrape *out)
{
	struct rusage usage;

	if (getrusage(RUSAGE_SELF, &usage))
		return;
	metric_process_cpu_seconds_total(
		out, (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
			     (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6);
}

static void scrape_write_reloads(const struct ops *ops, struct scrape *out)
{
	struct service_policy policy;

	service_policy(ops->service, &policy);
	metric_reload_refused(out, "policy", atomic_load(&ops->policy_refused) || policy.refused);
	metric_reload_refused(out, "certificates", atomic_load(&ops->certificates_refused));
	metric_reload_refused(out, "documents", atomic_load(&ops->documents_refused));
}

static void scrape_write_tokens(const struct ops *ops, struct scrape *out)
{
	metric_token_failing(out, "server", atomic_load(&ops->server_key_fails));
	metric_token_failing(out, "audit", atomic_load(&ops->audit_key_fails));
}

static void scrape_write_parts(const struct ops *ops, struct scrape *out)
{
	struct ops_part parts[OPS_PARTS];

	ops_look(ops, parts);
	for (size_t i = 0; i < OPS_PARTS; i++)
		metric_late_seconds(out, parts[i].name, parts[i].late_ms / 1000.0);
}

static void scrape_write_reason(struct scrape *out, const char *reason, const char *const *given,
				size_t n)
{
	while (n && strcmp(given[n - 1], reason) != 0)
		n--;
	metric_not_ready(out, reason, n > 0);
}

/* Every reason, so that a series is there before it says 1. */
static void scrape_write_ready(const struct ops *ops, struct scrape *out)
{
	static const int errors[] = {BM_EDRAIN,    BM_ENOWORKER,    BM_EREADONLY, BM_EFULL,
				     BM_EMAPFULL,  BM_EMODEL,       BM_ESTALE,    BM_ESUPERSEDED,
				     BM_ELOGSTALE, BM_ELOGDIVERGED, BM_EWENTBACK, BM_ETOKEN};
	const char *given[OPS_REASONS];
	const size_t n = ops_not_ready(ops, given);
	struct ops_part parts[OPS_PARTS];

	ops_look(ops, parts);
	for (size_t i = 0; i < sizeof(errors) / sizeof(errors[0]); i++)
		scrape_write_reason(out, bm_error_reason(errors[i]), given, n);
	scrape_write_reason(out, OPS_CERTIFICATE_EXPIRED, given, n);
	for (size_t i = 0; i < OPS_PARTS; i++)
		scrape_write_reason(out, parts[i].reason, given, n);
}

static void scrape_write_store(const struct ops *ops, struct scrape *out)
{
	struct writer_stat writer;
	struct db_room room;
	struct db_stat db;
	uint64_t damaged;

	if (!damage_count(ops->db, &damaged))
		metric_store_damaged_records(out, (double)damaged);
	writer_stat(ops->writer, &writer);
	metric_writer_waiting(out, writer.waiting);
	metric_writer_jobs_total(out, (double)writer.jobs);
	metric_writer_commits_total(out, (double)writer.commits);
	metric_writer_repeats_total(out, (double)writer.repeats);
	metric_store_read_only(out, writer.failed || db_is_read_only(ops->db));
	metric_heads_bytes(out, (double)gallery_heads_bytes(ops->store));
	if (db_stat(ops->db, &db))
		return;
	metric_store_map_bytes(out, (double)db.map_bytes);
	metric_store_used_bytes(out, (double)db.used_bytes);
	db_room(ops->db, &room);
	metric_store_grows(out, db_room_grows(&room));
	metric_store_map_left_bytes(out, (double)room.map.left);
	metric_store_disk_left_bytes(out, (double)room.disk.left);
	metric_store_readers(out, db.readers);
	metric_store_oldest_reader_commits(out, (double)db.oldest_reader);
}

static void scrape_write_room(const struct ops *ops, struct scrape *out)
{
	struct days_left places[DAYS_LEFT_PLACES];
	const size_t n = days_left_list(ops, places);
	struct db_usage usage;

	if (!db_usage(ops->db, &usage))
		metric_store_data_bytes(out, (double)usage.data_bytes);
	for (size_t i = 0; i < n; i++)
		metric_room_seconds(out, places[i].place, (double)(places[i].days * CLOCK_DAY_S));
}

static void scrape_write_job(const struct job_state *state, struct scrape *out)
{
	const char *name = state->job->name;

	metric_job_backlog(out, name, (double)state->backlog);
	metric_job_failures_total(out, name, (double)state->failures);
	metric_job_last_success_seconds(out, name, (double)state->succeeded_ms / 1000);
	for (size_t i = 0; i < state->n_faults; i++)
		metric_job_failing(out, name, state->faults[i].gallery,
				   bm_error_reason(state->faults[i].error), 1);
}

static void scrape_write_jobs(const struct ops *ops, struct scrape *out)
{
	struct jobs_report *report = malloc(sizeof(*report));

	if (report && !jobs_report(writer_jobs(ops->writer), report)) {
		for (size_t i = 0; i < report->n; i++)
			scrape_write_job(&report->states[i], out);
	}
	free(report);
	metric_writer_largest_commit_pages(out, (double)budget_largest_commit(ops->writer));
}

/* The head of the audit log; it stops when nothing is decided, or nothing can be. */
static void scrape_write_audit(const struct ops *ops, struct scrape *out)
{
	struct audit_receipt head;
	uint64_t unindexed;
	struct db_txn txn;

	if (db_begin_read(ops->db, &txn))
		return;
	if (!audit_head(&txn, &head))
		metric_audit_entries_total(out, (double)head.sequence);
	if (!audit_index_backlog(&txn, &unindexed))
		metric_audit_unindexed_entries(out, (double)unindexed);
	db_abort(&txn);
}

static void scrape_write_changes(const struct ops *ops, struct scrape *out)
{
	struct changes_place head, base;
	struct db_txn txn;
	int error = db_begin_read(ops->db, &txn);

	if (error)
		return;
	error = changes_head(&txn, &head);
	if (!error)
		error = changes_base(&txn, &base);
	db_abort(&txn);
	if (error)
		return;
	metric_changes_total(out, (double)head.sequence);
	metric_changes_kept(out, (double)(head.sequence - base.sequence));
	metric_changes_epoch(out, (double)head.epoch);
}

#define SCRAPE_NIGHT_MISSED_S (36 * 3600)

static void scrape_write_log(const struct ops *ops, struct scrape *out)
{
	struct audit_receipt audit = {0};
	struct writer_log_stat log;
	struct db_txn txn;
	double lag;

	writer_log_stat(ops->writer, &log);
	if (!log.is_shared)
		return;
	metric_vault_dump_age_limit_seconds(
		out, fmin(SCRAPE_NIGHT_MISSED_S,
			  (double)ops->conf->store.postgresql.erase_within / 1000));
	metric_log_connected(out, log.connected);
	metric_log_diverged(out, log.diverged);
	metric_dated_key_overdue_seconds(out, (double)log.overdue_ms / 1000);
	metric_log_due_step(out, (double)log.due_step);
	metric_log_age_seconds(out, (double)log.age_ms / 1000);
	lag = log.head > log.applied ? (double)(log.head - log.applied) : 0;
	metric_log_lag_changes(out, log.knows_head ? lag : NAN);
	if (db_begin_read(ops->db, &txn))
		return;
	if (!audit_head(&txn, &audit) && audit.sequence >= log.audit)
		metric_log_audit_waiting(out, (double)(audit.sequence - log.audit));
	db_abort(&txn);
}

/* The connected endpoint of a site and class whose certificate ends first. */
struct scrape_group {
	struct scrape_group *next;
	struct policy_endpoint endpoint;
	int64_t ends_ms, lifetime_ms;
};

struct scrape_groups {
	struct scrape_group *first, **end;
	void *tree; /* owns the groups */
};

static int scrape_order_groups(const void *one, const void *other)
{
	const struct scrape_group *a = one, *b = other;

	return strcmp(a->endpoint.site, b->endpoint.site)
		       ?: strcmp(a->endpoint.class, b->endpoint.class);
}

static void scrape_add_peer(void *ctx, const struct net_peer *peer)
{
	struct scrape_groups *groups = ctx;
	struct scrape_group **found, *group = calloc(1, sizeof(*group));

	if (!group || policy_endpoint_parse(peer->uri, &group->endpoint) ||
	    !(found = tsearch(group, &groups->tree, scrape_order_groups))) {
		free(group);
		return;
	}
	if (*found == group || peer->not_after_ms < (*found)->ends_ms) {
		(*found)->ends_ms = peer->not_after_ms;
		(*found)->lifetime_ms = peer->lifetime_ms;
	}
	if (*found != group) {
		free(group);
		return;
	}
	*groups->end = group;
	groups->end = &group->next;
}

/* Gates that were set up on one day lose their certificates on one day, too. */
static void scrape_write_peers(const struct ops *ops, struct scrape *out)
{
	struct scrape_groups groups = {.end = &groups.first};

	net_server_peers(ops->net, scrape_add_peer, &groups);
	if (ops->officers)
		net_server_peers(ops->officers, scrape_add_peer, &groups);
	for (const struct scrape_group *g = groups.first; g; g = g->next) {
		metric_estate_certificate_expiry_seconds(out, g->endpoint.site, g->endpoint.class,
							 (double)g->ends_ms / 1000);
		metric_estate_certificate_lifetime_seconds(out, g->endpoint.site, g->endpoint.class,
							   (double)g->lifetime_ms / 1000);
	}
	tdestroy(groups.tree, free);
}

static void scrape_write_certificate(struct scrape *out, const char *name, int64_t ends_ms,
				     int64_t lifetime_ms)
{
	if (ends_ms)
		metric_certificate_expiry_seconds(out, name, (double)ends_ms / 1000);
	if (lifetime_ms)
		metric_certificate_lifetime_seconds(out, name, (double)lifetime_ms / 1000);
}

static void scrape_write_net(const struct ops *ops, struct scrape *out)
{
	struct net_stat net;

	ops_net_stat(ops, &net);
	metric_connections(out, net.connections);
	metric_connections_handshaking(out, net.handshaking);
	metric_connections_accepted_total(out, (double)net.accepted);
	metric_tls_handshakes_total(out, (double)net.handshakes);
	metric_tls_handshake_failures_total(out, (double)net.handshake_failures);
	metric_tls_expired_total(out, (double)net.expired);
	metric_message_bytes_held(out, (double)net.bytes_held);
	scrape_write_certificate(out, "server", net.certificate_ends_ms,
				 net.certificate_lifetime_ms);
	scrape_write_certificate(out, "client_ca", net.client_ca_ends_ms,
				 net.client_ca_lifetime_ms);
	metric_connections_revoked_total(out, (double)net.revoked);
	metric_connection_rests_total(out, (double)net.rests);
	if (net.crl_ends_ms)
		metric_crl_next_update_seconds(out, (double)net.crl_ends_ms / 1000);
	metric_crl_missing(out, net.cas_unlisted);
	scrape_write_peers(ops, out);
}

int ops_render_metrics(void *ctx, FILE *page)
{
	const struct ops *ops = ctx;
	struct scrape *out;

	if (scrape_open(&out))
		return 500;
	scrape_write_build(ops, out);
	scrape_write_process(out);
	metric_clock_leap_seconds(out, fabs((double)steady_read().leap_ms) / 1000);
	scrape_write_parts(ops, out);
	scrape_write_ready(ops, out);
	scrape_write_reloads(ops, out);
	scrape_write_tokens(ops, out);
	scrape_write_store(ops, out);
	scrape_write_room(ops, out);
	scrape_write_jobs(ops, out);
	scrape_write_audit(ops, out);
	scrape_write_changes(ops, out);
	scrape_write_log(ops, out);
	scrape_write_net(ops, out);
	calendar_write_metrics(ops, out);
	service_write_metrics(ops->service, out);
	if (scrape_close(out, page))
		return 500;
	metrics_write(ops->metrics, page);
	return 200;
}
