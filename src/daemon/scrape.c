/* Collects the daemon's metrics, and writes them for a Prometheus scrape. */
#include <math.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "base/batch/batch.h"
#include "base/clock.h"
#include "base/conf/conf.h"
#include "base/log.h"
#include "base/steady.h"
#include "base/version.h"
#include "calendar.h"
#include "days_left.h"
#include "match/score/score.h"
#include "metrics.gen.h"
#include "ops.h"
#include "outgrown.h"
#include "passport/passive.h"
#include "roll_pages.h"
#include "scrape_jobs.h"
#include "scrape_policy.h"
#include "service/cluster.h"
#include "service/feeds.h"
#include "service/peer_state.h"
#include "store/audit/audit.h"
#include "store/audit/index.h"
#include "store/backup/backup.h"
#include "store/changes/changes.h"
#include "store/db/damage.h"
#include "store/db/usage.h"
#include "store/gallery/misdated.h"
#include "store/sharedlog/sharedlog.h"
#include "store/writer/writer.h"
#include "traffic_pages.h"
#include "watch/alerts/reading.h"

/* Galleries with series of their own; further ones are added up under "other". */
#define MAX_GALLERIES 256
#define PAGE          64

static void scrape_write_build(const struct ops *ops, FILE *out)
{
	const struct pack *pack = service_pack(ops->service);
	const char *const labels[] = {bm_version, score_kernel()->name, pack->model,
				      pack->calibration_id};

	metrics_write_head(out, &metric_build_info);
	metrics_write_sample(out, &metric_build_info, labels, 1);
	metrics_write_value(out, &metric_process_start_time_seconds,
			    (double)ops->started_ms / 1000);
}

static void scrape_write_process(FILE *out)
{
	struct rusage usage;

	if (getrusage(RUSAGE_SELF, &usage))
		return;
	metrics_write_value(out, &metric_process_cpu_seconds_total,
			    (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
				    (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) /
					    1e6);
}

static void scrape_write_reloads(const struct ops *ops, FILE *out)
{
	struct service_policy policy;

	service_policy(ops->service, &policy);
	metrics_write_head(out, &metric_reload_refused);
	metrics_write_sample(out, &metric_reload_refused, (const char *[]){"policy"},
			     atomic_load(&ops->policy_refused) || policy.refused);
	metrics_write_sample(out, &metric_reload_refused, (const char *[]){"certificates"},
			     atomic_load(&ops->certificates_refused));
	metrics_write_sample(out, &metric_reload_refused, (const char *[]){"documents"},
			     atomic_load(&ops->documents_refused));
	scrape_policy(ops, out);
}

static void scrape_write_tokens(const struct ops *ops, FILE *out)
{
	metrics_write_head(out, &metric_token_failing);
	metrics_write_sample(out, &metric_token_failing, (const char *[]){"server"},
			     atomic_load(&ops->server_key_fails));
	metrics_write_sample(out, &metric_token_failing, (const char *[]){"audit"},
			     atomic_load(&ops->audit_key_fails));
}

static void scrape_write_parts(const struct ops *ops, FILE *out)
{
	struct ops_part parts[OPS_PARTS];

	ops_look(ops, parts);
	metrics_write_head(out, &metric_late_seconds);
	for (size_t i = 0; i < OPS_PARTS; i++)
		metrics_write_sample(out, &metric_late_seconds, (const char *[]){parts[i].name},
				     parts[i].late_ms / 1000.0);
}

static void scrape_write_reason(FILE *out, const char *reason, const char *const *given, size_t n)
{
	while (n && strcmp(given[n - 1], reason) != 0)
		n--;
	metrics_write_sample(out, &metric_not_ready, (const char *[]){reason}, n > 0);
}

/* Every reason, so that a series is there before it says 1. */
static void scrape_write_ready(const struct ops *ops, FILE *out)
{
	static const int errors[] = {BM_EDRAIN,    BM_ENOWORKER,    BM_EREADONLY, BM_EFULL,
				     BM_EMAPFULL,  BM_EMODEL,       BM_ESTALE,    BM_ESUPERSEDED,
				     BM_ELOGSTALE, BM_ELOGDIVERGED, BM_EWENTBACK, BM_ETOKEN};
	const char *given[OPS_REASONS];
	const size_t n = ops_not_ready(ops, given);
	struct ops_part parts[OPS_PARTS];

	ops_look(ops, parts);
	metrics_write_head(out, &metric_not_ready);
	for (size_t i = 0; i < sizeof(errors) / sizeof(errors[0]); i++)
		scrape_write_reason(out, bm_error_reason(errors[i]), given, n);
	scrape_write_reason(out, OPS_CERTIFICATE_EXPIRED, given, n);
	for (size_t i = 0; i < OPS_PARTS; i++)
		scrape_write_reason(out, parts[i].reason, given, n);
}

#define POOLS 4

struct pool_row {
	const char *name;
	const struct batch_stat *stat;
};

static void scrape_write_pool_family(FILE *out, const struct pool_row pools[POOLS],
				     const struct metric *metric,
				     double (*value)(const struct batch_stat *))
{
	metrics_write_head(out, metric);
	for (int i = 0; i < POOLS; i++)
		metrics_write_sample(out, metric, &pools[i].name, value(pools[i].stat));
}

static double scrape_waiting(const struct batch_stat *stat)
{
	return (double)stat->waiting;
}

static double scrape_threads(const struct batch_stat *stat)
{
	return stat->threads;
}

static double scrape_busy(const struct batch_stat *stat)
{
	return stat->busy;
}

static void scrape_write_service(const struct ops *ops, FILE *out)
{
	struct service_stat stat;
	const struct pool_row pools[POOLS] = {{"prepare", &stat.prepare},
					      {"face", &stat.face},
					      {"read", &stat.read},
					      {"scan", &stat.scan}};

	service_stat(ops->service, &stat);
	scrape_write_pool_family(out, pools, &metric_pool_waiting, scrape_waiting);
	scrape_write_pool_family(out, pools, &metric_pool_threads, scrape_threads);
	scrape_write_pool_family(out, pools, &metric_pool_busy, scrape_busy);
	metrics_write_value(out, &metric_face_workers_down, stat.face.unready);
	metrics_write_value(out, &metric_calls_open, stat.calls_open);
	metrics_write_value(out, &metric_draining, stat.draining);
}

static void scrape_write_store(const struct ops *ops, FILE *out)
{
	struct writer_stat writer;
	struct db_room room;
	struct db_stat db;
	uint64_t damaged;

	if (!damage_count(ops->db, &damaged))
		metrics_write_value(out, &metric_store_damaged_records, (double)damaged);
	writer_stat(ops->writer, &writer);
	metrics_write_value(out, &metric_writer_waiting, writer.waiting);
	metrics_write_value(out, &metric_writer_jobs_total, (double)writer.jobs);
	metrics_write_value(out, &metric_writer_commits_total, (double)writer.commits);
	metrics_write_value(out, &metric_writer_repeats_total, (double)writer.repeats);
	metrics_write_value(out, &metric_store_read_only,
			    writer.failed || db_is_read_only(ops->db));
	metrics_write_value(out, &metric_heads_bytes, (double)gallery_heads_bytes(ops->store));
	if (db_stat(ops->db, &db))
		return;
	metrics_write_value(out, &metric_store_map_bytes, (double)db.map_bytes);
	metrics_write_value(out, &metric_store_used_bytes, (double)db.used_bytes);
	db_room(ops->db, &room);
	metrics_write_value(out, &metric_store_grows, db_room_grows(&room));
	metrics_write_value(out, &metric_store_map_left_bytes, (double)room.map.left);
	metrics_write_value(out, &metric_store_disk_left_bytes, (double)room.disk.left);
	metrics_write_value(out, &metric_store_readers, db.readers);
	metrics_write_value(out, &metric_store_oldest_reader_commits, (double)db.oldest_reader);
}

static void scrape_write_room(const struct ops *ops, FILE *out)
{
	struct days_left places[DAYS_LEFT_PLACES];
	const size_t n = days_left_list(ops, places);
	struct db_usage usage;

	if (!db_usage(ops->db, &usage))
		metrics_write_value(out, &metric_store_data_bytes, (double)usage.data_bytes);
	metrics_write_head(out, &metric_room_seconds);
	for (size_t i = 0; i < n; i++)
		metrics_write_sample(out, &metric_room_seconds, &places[i].place,
				     (double)(places[i].days * CLOCK_DAY_S));
}

/* When a backup's date was first seen here. */
struct scrape_sighting {
	int64_t date_ms, uptime_ms;
};

/*
 * Returns a backup's age in seconds. If the clock has gone back, the date may lie in the future,
 * and would hide missing backups until then. So the age is at least the time since it was seen.
 */
static double scrape_backup_age(struct scrape_sighting *first, int64_t date_ms)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	int64_t seen_ms;

	pthread_mutex_lock(&lock);
	if (!first->uptime_ms || first->date_ms != date_ms)
		*first = (struct scrape_sighting){date_ms, reading_uptime_ms()};
	seen_ms = reading_uptime_ms() - first->uptime_ms;
	pthread_mutex_unlock(&lock);
	return fmax((double)(clock_wall_ms() - date_ms), (double)seen_ms) / 1000;
}

static void scrape_write_backup(const struct ops *ops, FILE *out)
{
	const struct backup_status status = backup_status_read(db_path(ops->db));
	static struct scrape_sighting own, others;
	const double age_s = scrape_backup_age(&own, status.good_ms);

	metrics_write_value(out, &metric_backup_age_seconds, age_s);
	metrics_write_value(
		out, &metric_register_backup_age_seconds,
		fmin(age_s, scrape_backup_age(&others, service_others_backup_ms(ops->service))));
	metrics_write_value(out, &metric_backup_failed, status.failed);
	metrics_write_value(out, &metric_replay_awaited, service_awaits_replay(ops->service));
}

#define SCRAPE_NIGHT_MISSED_S (36 * 3600)

static void scrape_write_vault(const struct ops *ops, FILE *out)
{
	struct backup_vault vault = backup_vault_read(db_path(ops->db));
	static struct scrape_sighting backup, dump;
	struct writer_log_stat log;

	service_join_others_vault(ops->service, &vault);
	metrics_write_value(out, &metric_vault_backup_age_seconds,
			    scrape_backup_age(&backup, vault.backup_ms));
	metrics_write_value(out, &metric_vault_copy_suspended,
			    backup_is_copy_suspended(db_path(ops->db)));
	writer_log_stat(ops->writer, &log);
	if (!log.is_shared)
		return;
	metrics_write_value(out, &metric_vault_dump_age_seconds,
			    scrape_backup_age(&dump, vault.dump_ms));
	metrics_write_value(out, &metric_vault_dump_age_limit_seconds,
			    fmin(SCRAPE_NIGHT_MISSED_S,
				 (double)ops->conf->store.postgresql.erase_within / 1000));
}

/* The head of the audit log; it stops when nothing is decided, or nothing can be. */
static void scrape_write_audit(const struct ops *ops, FILE *out)
{
	struct audit_receipt head;
	uint64_t unindexed;
	struct db_txn txn;

	if (db_begin_read(ops->db, &txn))
		return;
	if (!audit_head(&txn, &head))
		metrics_write_value(out, &metric_audit_entries_total, (double)head.sequence);
	if (!audit_index_backlog(&txn, &unindexed))
		metrics_write_value(out, &metric_audit_unindexed_entries, (double)unindexed);
	db_abort(&txn);
}

static void scrape_write_feeds(const struct ops *ops, FILE *out)
{
	struct service_feed feeds[SERVICE_FEEDS_MAX];
	const size_t n = service_feeds(ops->service, feeds);

	metrics_write_head(out, &metric_audit_feed_age_seconds);
	for (size_t i = 0; i < n; i++)
		metrics_write_sample(out, &metric_audit_feed_age_seconds,
				     (const char *[]){feeds[i].endpoint},
				     (double)feeds[i].age_ms / 1000);
	metrics_write_head(out, &metric_audit_feed_stopped);
	for (size_t i = 0; i < n; i++) {
		if (feeds[i].cause)
			metrics_write_sample(out, &metric_audit_feed_stopped,
					     (const char *[]){feeds[i].endpoint, feeds[i].cause},
					     1);
	}
}

static void scrape_write_overdue(const struct ops *ops, FILE *out)
{
	struct service_overdue overdue;

	if (service_audit_overdue(ops->service, &overdue))
		return;
	metrics_write_value(out, &metric_audit_pruning_suspended, overdue.is_suspended);
	metrics_write_head(out, &metric_audit_overdue_seconds);
	metrics_write_sample(out, &metric_audit_overdue_seconds, (const char *[]){"timer"},
			     (double)overdue.timer_ms / 1000);
	if (overdue.cause)
		metrics_write_sample(out, &metric_audit_overdue_seconds,
				     (const char *[]){overdue.cause},
				     (double)overdue.cause_ms / 1000);
}

static void scrape_write_changes(const struct ops *ops, FILE *out)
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
	metrics_write_value(out, &metric_changes_total, (double)head.sequence);
	metrics_write_value(out, &metric_changes_kept, (double)(head.sequence - base.sequence));
	metrics_write_value(out, &metric_changes_epoch, (double)head.epoch);
}

static void scrape_write_standby(const struct ops *ops, FILE *out)
{
	static const char *const names[] = {WRITER_ROLES};
	enum writer_role role = writer_role(ops->writer);
	struct service_stat service;

	service_stat(ops->service, &service);
	metrics_write_head(out, &metric_role);
	for (unsigned i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		metrics_write_sample(out, &metric_role, (const char *[]){names[i]}, role == i);
	metrics_write_value(out, &metric_records_differ, service.records_differ);
	metrics_write_value(out, &metric_followers, service.standbys);
	if (role != WRITER_FOLLOWS)
		return;
	metrics_write_value(out, &metric_standby_connected, service.follows);
	metrics_write_value(out, &metric_standby_leaderless,
			    service_peer_state(ops->service).is_leaderless);
	metrics_write_value(out, &metric_standby_lag_changes, service.lag_changes);
	metrics_write_value(out, &metric_standby_lag_seconds, service.lag_seconds);
}

static void scrape_write_log(const struct ops *ops, FILE *out)
{
	struct audit_receipt audit = {0};
	struct writer_log_stat log;
	struct db_txn txn;
	double lag;

	writer_log_stat(ops->writer, &log);
	if (!log.is_shared)
		return;
	metrics_write_value(out, &metric_log_connected, log.connected);
	metrics_write_value(out, &metric_log_diverged, log.diverged);
	metrics_write_value(out, &metric_dated_key_overdue_seconds, (double)log.overdue_ms / 1000);
	metrics_write_value(out, &metric_log_due_step, (double)log.due_step);
	metrics_write_value(out, &metric_log_age_seconds, (double)log.age_ms / 1000);
	lag = log.head > log.applied ? (double)(log.head - log.applied) : 0;
	metrics_write_value(out, &metric_log_lag_changes, log.knows_head ? lag : NAN);
	if (db_begin_read(ops->db, &txn))
		return;
	if (!audit_head(&txn, &audit) && audit.sequence >= log.audit)
		metrics_write_value(out, &metric_log_audit_waiting,
				    (double)(audit.sequence - log.audit));
	db_abort(&txn);
}

static void scrape_write_certificates(FILE *out, const struct metric *metric, int64_t server_ms,
				      int64_t client_ca_ms)
{
	metrics_write_head(out, metric);
	if (server_ms)
		metrics_write_sample(out, metric, (const char *[]){"server"},
				     (double)server_ms / 1000);
	if (client_ca_ms)
		metrics_write_sample(out, metric, (const char *[]){"client_ca"},
				     (double)client_ca_ms / 1000);
}

/* Sites and classes with connections; those beyond are left out. */
#define MAX_GROUPS 512

struct scrape_group {
	struct policy_endpoint endpoint; /* one of them */
	int64_t ends_ms, lifetime_ms;
};

struct scrape_groups {
	struct scrape_group list[MAX_GROUPS];
	size_t n;
};

static void scrape_add_peer(void *ctx, const struct net_peer *peer)
{
	struct scrape_groups *groups = ctx;
	struct policy_endpoint endpoint;
	size_t i = 0;

	if (policy_endpoint_parse(peer->uri, &endpoint))
		return;
	while (i < groups->n && (strcmp(groups->list[i].endpoint.site, endpoint.site) != 0 ||
				 strcmp(groups->list[i].endpoint.class, endpoint.class) != 0))
		i++;
	if (i == MAX_GROUPS)
		return;
	if (i == groups->n || peer->not_after_ms < groups->list[i].ends_ms)
		groups->list[i] =
			(struct scrape_group){endpoint, peer->not_after_ms, peer->lifetime_ms};
	groups->n += i == groups->n;
}

/* Gates that were set up on one day lose their certificates on one day, too. */
static void scrape_write_peers(const struct ops *ops, FILE *out)
{
	struct scrape_groups *groups = calloc(1, sizeof(*groups));

	if (!groups)
		return;
	net_server_peers(ops->net, scrape_add_peer, groups);
	if (ops->officers)
		net_server_peers(ops->officers, scrape_add_peer, groups);
	metrics_write_head(out, &metric_estate_certificate_expiry_seconds);
	for (size_t i = 0; i < groups->n; i++)
		metrics_write_sample(out, &metric_estate_certificate_expiry_seconds,
				     (const char *[]){groups->list[i].endpoint.site,
						      groups->list[i].endpoint.class},
				     (double)groups->list[i].ends_ms / 1000);
	metrics_write_head(out, &metric_estate_certificate_lifetime_seconds);
	for (size_t i = 0; i < groups->n; i++)
		metrics_write_sample(out, &metric_estate_certificate_lifetime_seconds,
				     (const char *[]){groups->list[i].endpoint.site,
						      groups->list[i].endpoint.class},
				     (double)groups->list[i].lifetime_ms / 1000);
	free(groups);
}

static void scrape_write_net(const struct ops *ops, FILE *out)
{
	struct net_stat net;

	ops_net_stat(ops, &net);
	metrics_write_value(out, &metric_connections, net.connections);
	metrics_write_value(out, &metric_connections_handshaking, net.handshaking);
	metrics_write_value(out, &metric_connections_accepted_total, (double)net.accepted);
	metrics_write_value(out, &metric_tls_handshakes_total, (double)net.handshakes);
	metrics_write_value(out, &metric_tls_handshake_failures_total,
			    (double)net.handshake_failures);
	metrics_write_value(out, &metric_tls_expired_total, (double)net.expired);
	metrics_write_value(out, &metric_message_bytes_held, (double)net.bytes_held);
	scrape_write_certificates(out, &metric_certificate_expiry_seconds, net.certificate_ends_ms,
				  net.client_ca_ends_ms);
	scrape_write_certificates(out, &metric_certificate_lifetime_seconds,
				  net.certificate_lifetime_ms, net.client_ca_lifetime_ms);
	metrics_write_value(out, &metric_connections_revoked_total, (double)net.revoked);
	metrics_write_value(out, &metric_connection_rests_total, (double)net.rests);
	if (net.crl_ends_ms)
		metrics_write_value(out, &metric_crl_next_update_seconds,
				    (double)net.crl_ends_ms / 1000);
	metrics_write_value(out, &metric_crl_missing, net.cas_unlisted);
	scrape_write_peers(ops, out);
}

/* When trust in passports ends: by country, and where the next state loses its last CSCA. */
static void scrape_write_trust(const struct ops *ops, FILE *out)
{
	struct passive_trust *trust = service_trust(ops->service);
	const struct passive_end *ends = NULL;
	const size_t n = trust ? passive_ends(trust, &ends) : 0;
	const int64_t now_s = clock_wall_ms() / 1000;
	int64_t first_s = 0;

	metrics_write_head(out, &metric_csca_end_seconds);
	for (size_t i = 0; i < n; i++) {
		if (!ends[i].csca_s)
			continue;
		metrics_write_sample(out, &metric_csca_end_seconds,
				     (const char *[]){ends[i].country}, (double)ends[i].csca_s);
		if (ends[i].csca_s > now_s && (!first_s || ends[i].csca_s < first_s))
			first_s = ends[i].csca_s;
	}
	metrics_write_head(out, &metric_csca_list_end_seconds);
	for (size_t i = 0; i < n; i++) {
		if (ends[i].list_s)
			metrics_write_sample(out, &metric_csca_list_end_seconds,
					     (const char *[]){ends[i].country},
					     (double)ends[i].list_s);
	}
	if (first_s)
		metrics_write_value(out, &metric_csca_first_end_seconds, (double)first_s);
	passive_close(trust);
}

/* Galleries with series of their own, and the others together. */
struct galleries {
	struct gallery_info list[MAX_GALLERIES + 1]; /* the last: all the others */
	struct service_calibration calibrations[MAX_GALLERIES + 1];
	size_t n, total;
	uint64_t old_rows;   /* of all galleries, under a key that is to be left */
	uint64_t to_convert; /* templates */
	size_t to_erase;     /* deleted galleries */
};

/* Of several galleries, the one that ends first counts. */
static void scrape_add_calibration(struct service_calibration *to,
				   const struct service_calibration *from)
{
	to->is_kept |= from->is_kept;
	to->age = fmax(to->age, from->age);
	to->references = fmax(to->references, from->references);
	to->model = fmax(to->model, from->model);
}

static void scrape_add_gallery(struct galleries *all, const struct gallery_info *info,
			       const struct service_calibration *calibration, uint64_t old_rows)
{
	struct gallery_info *other = &all->list[MAX_GALLERIES];

	all->total++;
	all->old_rows += old_rows;
	scrape_add_calibration(&all->calibrations[all->n < MAX_GALLERIES ? all->n : MAX_GALLERIES],
			       calibration);
	if (all->n < MAX_GALLERIES) {
		all->list[all->n++] = *info;
		return;
	}
	all->n = MAX_GALLERIES + 1;
	strcpy(other->name, "other");
	other->subjects += info->subjects;
	other->encounters += info->encounters;
	other->held += info->held;
	other->segments += info->segments;
	other->tail_rows += info->tail_rows;
}

static int scrape_list_galleries(const struct ops *ops, struct galleries *all)
{
	struct service_calibration calibration;
	struct gallery_info page[PAGE];
	struct gallery_snapshot *snapshot;
	char after[GALLERY_NAME_MAX + 1] = "";
	uint64_t old_rows, to_convert = 0;
	size_t n = 0;
	int error = gallery_snapshot_open(ops->store, &snapshot);

	if (error)
		return error;
	do {
		error = gallery_list(snapshot, after, page, PAGE, &n);
		for (size_t i = 0; !error && i < n; i++) {
			error = gallery_references_to_reencode(snapshot, &page[i], &old_rows);
			if (!error)
				error = gallery_rows_to_convert(snapshot, &page[i], &to_convert);
			all->to_convert += to_convert;
			if (!error)
				error = service_calibration(ops->service, &page[i], &calibration);
			if (!error)
				scrape_add_gallery(all, &page[i], &calibration, old_rows);
		}
		if (n)
			strcpy(after, page[n - 1].name);
	} while (!error && n == PAGE);
	all->to_erase = gallery_count_deleted(snapshot);
	gallery_snapshot_close(snapshot);
	return error;
}

static double scrape_subjects(const struct gallery_info *gallery)
{
	return (double)gallery->subjects;
}

static double scrape_held(const struct gallery_info *gallery)
{
	return (double)gallery->held;
}

static double scrape_references(const struct gallery_info *gallery)
{
	return (double)gallery->encounters;
}

static double scrape_segments(const struct gallery_info *gallery)
{
	return (double)gallery->segments;
}

static double scrape_tail_rows(const struct gallery_info *gallery)
{
	return (double)gallery->tail_rows;
}

static void scrape_write_calibrations(const struct galleries *all, FILE *out)
{
	metrics_write_head(out, &metric_gallery_calibration_used_ratio);
	for (size_t i = 0; i < all->n; i++) {
		const struct service_calibration *calibration = &all->calibrations[i];
		const struct {
			const char *name;
			double used;
		} limits[] = {{"age", calibration->age},
			      {"references", calibration->references},
			      {"model", calibration->model}};

		for (size_t l = 0; calibration->is_kept && l < sizeof(limits) / sizeof(*limits);
		     l++)
			metrics_write_sample(out, &metric_gallery_calibration_used_ratio,
					     (const char *[]){all->list[i].name, limits[l].name},
					     limits[l].used);
	}
}

static void scrape_write_gallery_families(const struct galleries *all, FILE *out)
{
	static const struct {
		const struct metric *metric;
		double (*value)(const struct gallery_info *);
	} families[] = {
		{&metric_gallery_subjects, scrape_subjects},
		{&metric_gallery_held_subjects, scrape_held},
		{&metric_gallery_references, scrape_references},
		{&metric_gallery_segments, scrape_segments},
		{&metric_gallery_tail_rows, scrape_tail_rows},
	};

	for (size_t f = 0; f < sizeof(families) / sizeof(families[0]); f++) {
		metrics_write_head(out, families[f].metric);
		for (size_t i = 0; i < all->n; i++) {
			const char *const labels[] = {all->list[i].name};

			metrics_write_sample(out, families[f].metric, labels,
					     families[f].value(&all->list[i]));
		}
	}
	metrics_write_value(out, &metric_galleries, (double)all->total);
	metrics_write_value(out, &metric_references_to_reencode, (double)all->old_rows);
	metrics_write_value(out, &metric_templates_to_convert, (double)all->to_convert);
	metrics_write_value(out, &metric_galleries_to_erase, (double)all->to_erase);
	scrape_write_calibrations(all, out);
}

static void scrape_write_galleries(const struct ops *ops, FILE *out)
{
	struct galleries *all = calloc(1, sizeof(*all));
	int error = all ? scrape_list_galleries(ops, all) : BM_ENOMEM;

	if (error)
		log_error("galleries_not_counted", "reason=%s", bm_error_reason(error));
	else
		scrape_write_gallery_families(all, out);
	free(all);
	error = outgrown_scrape(ops, out);
	if (error)
		log_error("galleries_not_counted", "reason=%s", bm_error_reason(error));
}

static void scrape_write_case_families(const struct service_cases *rows, size_t n, FILE *out)
{
	metrics_write_head(out, &metric_cases);
	for (size_t i = 0; i < n; i++) {
		const struct {
			const char *name;
			unsigned n;
		} states[] = {{"open", rows[i].open},
			      {"claimed", rows[i].claimed},
			      {"expired", rows[i].expired}};

		for (size_t s = 0; s < sizeof(states) / sizeof(states[0]); s++)
			metrics_write_sample(out, &metric_cases,
					     (const char *[]){rows[i].purpose, states[s].name},
					     states[s].n);
	}
	metrics_write_head(out, &metric_cases_time_used_ratio);
	for (size_t i = 0; i < n; i++)
		metrics_write_sample(out, &metric_cases_time_used_ratio,
				     (const char *[]){rows[i].purpose}, rows[i].time_used);
}

static void scrape_write_cases(const struct ops *ops, FILE *out)
{
	struct service_cases rows[SERVICE_CASES_MAX];
	size_t n;
	int error = service_count_cases(ops->service, rows, &n);

	if (error)
		log_error("cases_not_counted", "reason=%s", bm_error_reason(error));
	else if (n)
		scrape_write_case_families(rows, n, out);
}

static void scrape_write_cameras(const struct ops *ops, FILE *out)
{
	struct service_camera cameras[SERVICE_CAMERAS_MAX];
	const size_t n = service_cameras(ops->service, cameras);

	metrics_write_head(out, &metric_camera_differs);
	for (size_t i = 0; i < n; i++)
		metrics_write_sample(out, &metric_camera_differs,
				     (const char *[]){cameras[i].name, cameras[i].measure}, 1);
}

static void scrape_write_faults(const struct metric *metric, const struct service_camera_fault *all,
				size_t n, FILE *out)
{
	metrics_write_head(out, metric);
	for (size_t i = 0; i < n; i++)
		metrics_write_sample(out, metric, (const char *[]){all[i].name, all[i].cause},
				     (double)all[i].captures);
}

static void scrape_write_camera_faults(const struct ops *ops, FILE *out)
{
	struct service_camera_fault all[SERVICE_CAMERA_FAULTS_MAX];

	scrape_write_faults(&metric_camera_faulty_frames, all,
			    service_faulty_cameras(ops->service, all), out);
	scrape_write_faults(&metric_endpoint_stale_captures, all,
			    service_stale_endpoints(ops->service, all), out);
	scrape_write_faults(&metric_liveness_unjudged_captures, all,
			    service_unjudged_cameras(ops->service, all), out);
}

static void scrape_write_drift(const struct service_commission *one, const char *referred,
			       FILE *out)
{
	metrics_write_sample(out, &metric_liveness_drift,
			     (const char *[]){one->purpose, one->cameras, referred}, 1);
}

static void scrape_write_commission_families(const struct service_commissions *all, FILE *out)
{
	const struct service_commission *const end = all->groups + all->n_groups;

	metrics_write_head(out, &metric_liveness_uncommissioned);
	for (const struct service_commission *one = all->groups; one < end; one++)
		metrics_write_sample(out, &metric_liveness_uncommissioned,
				     (const char *[]){one->purpose, one->cameras},
				     one->uncommissioned);
	metrics_write_head(out, &metric_liveness_drift);
	for (const struct service_commission *one = all->groups; one < end; one++) {
		if (one->refers_more)
			scrape_write_drift(one, "more", out);
		if (one->refers_fewer)
			scrape_write_drift(one, "fewer", out);
	}
	metrics_write_head(out, &metric_liveness_dim);
	for (size_t i = 0; i < all->n_dim; i++)
		metrics_write_sample(out, &metric_liveness_dim, &all->dim[i], 1);
}

static void scrape_write_commissions(const struct ops *ops, FILE *out)
{
	struct service_commissions all;
	struct arena arena;
	int error;

	arena_init(&arena, (size_t)128 << 20);
	error = service_commissions(ops->service, &arena, &all);
	if (error)
		log_error("thresholds_not_listed", "reason=%s", bm_error_reason(error));
	else
		scrape_write_commission_families(&all, out);
	arena_deinit(&arena);
}

static void scrape_write_sample_rates(const struct service_promise *all, size_t n, FILE *out)
{
	metrics_write_head(out, &metric_sample_fmr);
	for (const struct service_promise *one = all; one < all + n; one++) {
		const struct {
			const char *name;
			double rate;
		} bounds[] = {{"lower", one->low}, {"estimate", one->rate}, {"upper", one->high}};

		for (size_t b = 0; one->target && b < sizeof(bounds) / sizeof(bounds[0]); b++)
			metrics_write_sample(
				out, &metric_sample_fmr,
				(const char *[]){one->purpose, one->gallery, bounds[b].name},
				bounds[b].rate);
	}
	metrics_write_head(out, &metric_sample_target_fmr);
	for (const struct service_promise *one = all; one < all + n; one++) {
		if (one->target)
			metrics_write_sample(out, &metric_sample_target_fmr,
					     (const char *[]){one->purpose, one->gallery},
					     one->target);
	}
}

static void scrape_write_samples(const struct ops *ops, FILE *out)
{
	struct service_promise all[SERVICE_PROMISES_MAX];
	const size_t n = service_promises(ops->service, all);

	metrics_write_head(out, &metric_sample_people);
	for (const struct service_promise *one = all; one < all + n; one++)
		metrics_write_sample(out, &metric_sample_people,
				     (const char *[]){one->purpose, one->gallery},
				     (double)one->people);
	metrics_write_head(out, &metric_sample_too_small);
	for (const struct service_promise *one = all; one < all + n; one++)
		metrics_write_sample(out, &metric_sample_too_small,
				     (const char *[]){one->purpose, one->gallery}, one->too_small);
	scrape_write_sample_rates(all, n, out);
}

static void scrape_write_differences(const struct ops *ops, FILE *out)
{
	struct sharedlog_node nodes[SHAREDLOG_MAX_NODES];
	const size_t n = writer_nodes(ops->writer, nodes);

	metrics_write_head(out, &metric_node_differs);
	for (size_t i = 1; i < n; i++) {
		const struct service_node node = service_node(ops->service, nodes[i].name);

		metrics_write_sample(out, &metric_node_differs,
				     (const char *[]){nodes[i].name, "policy"},
				     node.policy_differs);
		metrics_write_sample(out, &metric_node_differs,
				     (const char *[]){nodes[i].name, "pack"}, node.pack_differs);
	}
}

static void scrape_write_cut(const struct ops *ops, FILE *out)
{
	struct service_holds holds;

	service_cut_holds(ops->service, &holds);
	metrics_write_head(out, &metric_log_cut_held);
	for (size_t i = 0; i < holds.n; i++)
		metrics_write_sample(out, &metric_log_cut_held,
				     (const char *[]){holds.list[i].node, holds.list[i].cause}, 1);
}

int ops_render_metrics(void *ctx, FILE *out)
{
	const struct ops *ops = ctx;

	scrape_write_build(ops, out);
	scrape_write_process(out);
	metrics_write_value(out, &metric_clock_leap_seconds,
			    fabs((double)steady_read().leap_ms) / 1000);
	metrics_write_value(out, &metric_misdated_encounters,
			    (double)gallery_count_misdated(ops->store));
	scrape_write_parts(ops, out);
	scrape_write_ready(ops, out);
	scrape_write_reloads(ops, out);
	scrape_write_tokens(ops, out);
	scrape_write_service(ops, out);
	scrape_write_store(ops, out);
	scrape_write_room(ops, out);
	scrape_write_jobs(ops, out);
	scrape_write_backup(ops, out);
	scrape_write_vault(ops, out);
	scrape_write_audit(ops, out);
	scrape_write_feeds(ops, out);
	scrape_write_overdue(ops, out);
	scrape_write_changes(ops, out);
	scrape_write_standby(ops, out);
	scrape_write_log(ops, out);
	scrape_write_differences(ops, out);
	scrape_write_cut(ops, out);
	scrape_write_net(ops, out);
	scrape_write_trust(ops, out);
	calendar_write_metrics(ops, out);
	scrape_write_galleries(ops, out);
	scrape_write_samples(ops, out);
	scrape_write_cases(ops, out);
	roll_write_metrics(ops, out);
	traffic_write_metrics(ops, out);
	scrape_write_cameras(ops, out);
	scrape_write_camera_faults(ops, out);
	scrape_write_commissions(ops, out);
	service_await_afterwork(ops->service);
	metrics_write(ops->metrics, out);
	return 200;
}
