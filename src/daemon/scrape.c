#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "base/batch/batch.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/version.h"
#include "match/score/score.h"
#include "ops.h"
#include "passport/passive.h"
#include "store/audit/audit.h"
#include "store/changes/changes.h"
#include "store/writer/writer.h"

/* Galleries with series of their own; further ones are added up under "other". */
#define MAX_GALLERIES 256
#define PAGE          64

static void scrape_write_value(FILE *out, const char *name, const char *type, const char *help,
			       double value)
{
	metrics_write_head(out, name, type, help);
	metrics_write_sample(out, name, NULL, value);
}

static void scrape_write_build(const struct ops *ops, FILE *out)
{
	const struct pack *pack = service_pack(ops->service);
	const char *const labels[] = {"version", bm_version,  "kernel",      score_kernel()->name,
				      "model",   pack->model, "calibration", pack->calibration_id,
				      NULL};

	metrics_write_head(out, "biomatch_build_info", "gauge",
			   "Version, scoring kernel, model and calibration.");
	metrics_write_sample(out, "biomatch_build_info", labels, 1);
	scrape_write_value(out, "process_start_time_seconds", "gauge",
			   "Start of the process, Unix time.", (double)ops->started_ms / 1000);
}

static void scrape_write_process(FILE *out)
{
	struct rusage usage;

	if (getrusage(RUSAGE_SELF, &usage))
		return;
	scrape_write_value(out, "process_cpu_seconds_total", "counter",
			   "Processor time of the daemon, without its face workers.",
			   (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
				   (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6);
}

static void scrape_write_reloads(const struct ops *ops, FILE *out)
{
	static const char name[] = "biomatch_reload_refused";
	struct service_policy policy;

	service_policy(ops->service, &policy);
	metrics_write_head(out, name, "gauge",
			   "1 while the newest file is refused and the former one is in use.");
	metrics_write_sample(out, name, (const char *[]){"what", "policy", NULL},
			     atomic_load(&ops->policy_refused) || policy.refused);
	metrics_write_sample(out, name, (const char *[]){"what", "certificates", NULL},
			     atomic_load(&ops->certificates_refused));
	metrics_write_sample(out, name, (const char *[]){"what", "documents", NULL},
			     atomic_load(&ops->documents_refused));
}

static void scrape_write_parts(const struct ops *ops, FILE *out)
{
	struct ops_part parts[OPS_PARTS];

	ops_look(ops, parts);
	metrics_write_head(out, "biomatch_late_seconds", "gauge",
			   "How late the slowest thread of a part is; from 5 on it hangs.");
	for (size_t i = 0; i < OPS_PARTS; i++)
		metrics_write_sample(out, "biomatch_late_seconds",
				     (const char *[]){"part", parts[i].name, NULL},
				     parts[i].late_ms / 1000.0);
}

static void scrape_write_reason(FILE *out, const char *reason, const char *const *given, size_t n)
{
	while (n && strcmp(given[n - 1], reason) != 0)
		n--;
	metrics_write_sample(out, "biomatch_not_ready", (const char *[]){"reason", reason, NULL},
			     n > 0);
}

/* Every reason, so that a series is there before it says 1. */
static void scrape_write_ready(const struct ops *ops, FILE *out)
{
	static const int errors[] = {BM_EDRAIN,    BM_ENOWORKER,   BM_EREADONLY, BM_EFULL,
				     BM_EMAPFULL,  BM_EMODEL,      BM_ESTALE,    BM_ESUPERSEDED,
				     BM_ELOGSTALE, BM_ELOGDIVERGED};
	const char *given[OPS_REASONS];
	const size_t n = ops_not_ready(ops, given);
	struct ops_part parts[OPS_PARTS];

	ops_look(ops, parts);
	metrics_write_head(out, "biomatch_not_ready", "gauge",
			   "1 for each reason that /readyz gives.");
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
				     const char *name, const char *help,
				     double (*value)(const struct batch_stat *))
{
	metrics_write_head(out, name, "gauge", help);
	for (int i = 0; i < POOLS; i++)
		metrics_write_sample(out, name, (const char *[]){"pool", pools[i].name, NULL},
				     value(pools[i].stat));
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
	scrape_write_pool_family(out, pools, "biomatch_pool_waiting", "Calls waiting for a thread.",
				 scrape_waiting);
	scrape_write_pool_family(out, pools, "biomatch_pool_threads", "Threads of each pool.",
				 scrape_threads);
	scrape_write_pool_family(out, pools, "biomatch_pool_busy", "Threads that are working.",
				 scrape_busy);
	scrape_write_value(out, "biomatch_face_workers_down", "gauge",
			   "Face threads whose worker process does not start.", stat.face.unready);
	scrape_write_value(out, "biomatch_calls_open", "gauge", "Calls in progress.",
			   stat.calls_open);
	scrape_write_value(out, "biomatch_draining", "gauge", "1 while the daemon is stopping.",
			   stat.draining);
}

static void scrape_write_store(const struct ops *ops, FILE *out)
{
	struct writer_stat writer;
	struct db_room room;
	struct db_stat db;

	writer_stat(ops->writer, &writer);
	scrape_write_value(out, "biomatch_writer_waiting", "gauge",
			   "Writes waiting for the writer.", writer.waiting);
	scrape_write_value(out, "biomatch_writer_jobs_total", "counter", "Writes attempted.",
			   (double)writer.jobs);
	scrape_write_value(out, "biomatch_writer_commits_total", "counter",
			   "Transactions committed.", (double)writer.commits);
	scrape_write_value(out, "biomatch_writer_repeats_total", "counter",
			   "Repeated writes that were answered from memory.",
			   (double)writer.repeats);
	scrape_write_value(out, "biomatch_store_read_only", "gauge",
			   "1 after a write failed: nothing is stored until a restart.",
			   writer.failed || db_is_read_only(ops->db));
	if (db_stat(ops->db, &db))
		return;
	scrape_write_value(out, "biomatch_store_map_bytes", "gauge",
			   "The largest size of the database.", (double)db.map_bytes);
	scrape_write_value(out, "biomatch_store_used_bytes", "gauge",
			   "Bytes of the database file that were ever in use.",
			   (double)db.used_bytes);
	db_room(ops->db, &room);
	scrape_write_value(out, "biomatch_store_grows", "gauge",
			   "0 while enrolment is refused, to reserve space for decisions.",
			   db_room_grows(&room));
	scrape_write_value(out, "biomatch_store_map_left_bytes", "gauge",
			   "Bytes that can be written before the database has its largest size.",
			   (double)room.map.left);
	scrape_write_value(out, "biomatch_store_disk_left_bytes", "gauge",
			   "Bytes that can be written before the disk is full.",
			   (double)room.disk.left);
	scrape_write_value(out, "biomatch_store_readers", "gauge", "Open read transactions.",
			   db.readers);
	scrape_write_value(
		out, "biomatch_store_oldest_reader_commits", "gauge",
		"Commits since the oldest open read transaction began; their pages cannot be "
		"reused.",
		(double)db.oldest_reader);
}

/* The head of the audit log; it stops when nothing is decided, or nothing can be. */
static void scrape_write_audit(const struct ops *ops, FILE *out)
{
	struct audit_receipt head;
	struct db_txn txn;

	if (db_begin_read(ops->db, &txn))
		return;
	if (!audit_head(&txn, &head))
		scrape_write_value(out, "biomatch_audit_entries_total", "counter",
				   "Entries of the audit log.", (double)head.sequence);
	db_abort(&txn);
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
	scrape_write_value(out, "biomatch_changes_total", "counter",
			   "Changes of the galleries since the store was made.",
			   (double)head.sequence);
	scrape_write_value(out, "biomatch_changes_kept", "gauge",
			   "Changes that the change log holds.",
			   (double)(head.sequence - base.sequence));
	scrape_write_value(out, "biomatch_changes_epoch", "gauge",
			   "Grows by one when another daemon becomes the leader.",
			   (double)head.epoch);
}

static void scrape_write_standby(const struct ops *ops, FILE *out)
{
	static const char *const names[] = {WRITER_ROLES};
	enum writer_role role = writer_role(ops->writer);
	struct service_stat service;

	service_stat(ops->service, &service);
	metrics_write_head(out, "biomatch_role", "gauge", "1 for the role of the daemon.");
	for (unsigned i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		metrics_write_sample(out, "biomatch_role", (const char *[]){"role", names[i], NULL},
				     role == i);
	scrape_write_value(out, "biomatch_followers", "gauge", "Standbys that are connected.",
			   service.standbys);
	if (role != WRITER_FOLLOWS)
		return;
	scrape_write_value(out, "biomatch_standby_connected", "gauge",
			   "1 while the leader's changes arrive.", service.follows);
	scrape_write_value(out, "biomatch_standby_lag_changes", "gauge",
			   "Changes that the leader has and the standby lacks.",
			   (double)service.lag);
	scrape_write_value(out, "biomatch_standby_lag_seconds", "gauge",
			   "Time since the standby last had all of the leader's changes.",
			   (double)writer_age_ms(ops->writer) / 1000);
}

static void scrape_write_log(const struct ops *ops, FILE *out)
{
	struct audit_receipt audit = {0};
	struct writer_log_stat log;
	struct db_txn txn;

	writer_log_stat(ops->writer, &log);
	if (!log.is_shared)
		return;
	scrape_write_value(out, "biomatch_log_connected", "gauge",
			   "1 while the shared log can be reached.", log.connected);
	scrape_write_value(out, "biomatch_log_diverged", "gauge",
			   "1 where this node holds what the shared log does not, and has stopped.",
			   log.diverged);
	scrape_write_value(out, "biomatch_log_age_seconds", "gauge",
			   "Time since this node last had all that the shared log has.",
			   (double)log.age_ms / 1000);
	scrape_write_value(out, "biomatch_log_lag_changes", "gauge",
			   "Changes that the shared log had and this node lacked.",
			   log.head > log.applied ? (double)(log.head - log.applied) : 0);
	if (db_begin_read(ops->db, &txn))
		return;
	if (!audit_head(&txn, &audit) && audit.sequence >= log.audit)
		scrape_write_value(out, "biomatch_log_audit_waiting", "gauge",
				   "Entries of the audit log that the shared log lacks.",
				   (double)(audit.sequence - log.audit));
	db_abort(&txn);
}

static void scrape_write_expiry(FILE *out, const char *which, int64_t ms)
{
	if (ms)
		metrics_write_sample(out, "biomatch_certificate_expiry_seconds",
				     (const char *[]){"certificate", which, NULL},
				     (double)ms / 1000);
}

/* Sites and classes with connections; those beyond are left out. */
#define MAX_GROUPS 512

struct scrape_group {
	struct policy_endpoint endpoint; /* one of them */
	int64_t ends_ms;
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
	if (i == groups->n)
		groups->list[groups->n++] = (struct scrape_group){endpoint, peer->not_after_ms};
	else if (peer->not_after_ms < groups->list[i].ends_ms)
		groups->list[i].ends_ms = peer->not_after_ms;
}

/* Gates that were set up on one day lose their certificates on one day, too. */
static void scrape_write_peers(const struct ops *ops, FILE *out)
{
	static const char name[] = "biomatch_estate_certificate_expiry_seconds";
	struct scrape_groups *groups = calloc(1, sizeof(*groups));

	if (!groups)
		return;
	net_server_peers(ops->net, scrape_add_peer, groups);
	if (ops->officers)
		net_server_peers(ops->officers, scrape_add_peer, groups);
	metrics_write_head(out, name, "gauge",
			   "When the first certificate of a site and class that is connected "
			   "expires, Unix time.");
	for (size_t i = 0; i < groups->n; i++)
		metrics_write_sample(out, name,
				     (const char *[]){"site", groups->list[i].endpoint.site,
						      "class", groups->list[i].endpoint.class,
						      NULL},
				     (double)groups->list[i].ends_ms / 1000);
	free(groups);
}

static void scrape_write_net(const struct ops *ops, FILE *out)
{
	struct net_stat net;

	ops_net_stat(ops, &net);
	scrape_write_value(out, "biomatch_connections", "gauge",
			   "Open connections, including those in their handshake.",
			   net.connections);
	scrape_write_value(out, "biomatch_connections_handshaking", "gauge",
			   "Connections in their handshake.", net.handshaking);
	scrape_write_value(out, "biomatch_connections_accepted_total", "counter",
			   "Connections accepted.", (double)net.accepted);
	scrape_write_value(out, "biomatch_tls_handshakes_total", "counter",
			   "TLS handshakes completed.", (double)net.handshakes);
	scrape_write_value(out, "biomatch_tls_handshake_failures_total", "counter",
			   "TLS handshakes that failed, for instance without a valid certificate.",
			   (double)net.handshake_failures);
	scrape_write_value(
		out, "biomatch_tls_expired_total", "counter",
		"TLS handshakes that failed because the endpoint's certificate had ended.",
		(double)net.expired);
	scrape_write_value(out, "biomatch_message_bytes_held", "gauge",
			   "Bytes of queued and incomplete messages.", (double)net.bytes_held);
	metrics_write_head(
		out, "biomatch_certificate_expiry_seconds", "gauge",
		"When the certificate expires, Unix time; of several CAs, the first one.");
	scrape_write_expiry(out, "server", net.certificate_ends_ms);
	scrape_write_expiry(out, "client_ca", net.client_ca_ends_ms);
	scrape_write_value(out, "biomatch_connections_revoked_total", "counter",
			   "Connections closed because their certificate was revoked or replaced.",
			   (double)net.revoked);
	scrape_write_value(out, "biomatch_connection_rests_total", "counter",
			   "How often a connection had used its share of a thread and had to wait.",
			   (double)net.rests);
	if (net.crl_ends_ms)
		scrape_write_value(out, "biomatch_crl_next_update_seconds", "gauge",
				   "Next update of the first revocation list, Unix time.",
				   (double)net.crl_ends_ms / 1000);
	scrape_write_value(out, "biomatch_crl_missing", "gauge",
			   "Client CAs without a revocation list, where others have one; their "
			   "endpoints are refused.",
			   net.cas_unlisted);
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

	metrics_write_head(out, "biomatch_csca_end_seconds", "gauge",
			   "End of a country's last CSCA certificate, Unix time.");
	for (size_t i = 0; i < n; i++) {
		if (!ends[i].csca_s)
			continue;
		metrics_write_sample(out, "biomatch_csca_end_seconds",
				     (const char *[]){"country", ends[i].country, NULL},
				     (double)ends[i].csca_s);
		if (ends[i].csca_s > now_s && (!first_s || ends[i].csca_s < first_s))
			first_s = ends[i].csca_s;
	}
	metrics_write_head(out, "biomatch_csca_list_end_seconds", "gauge",
			   "End of a country's last CSCA revocation list, Unix time.");
	for (size_t i = 0; i < n; i++) {
		if (ends[i].list_s)
			metrics_write_sample(out, "biomatch_csca_list_end_seconds",
					     (const char *[]){"country", ends[i].country, NULL},
					     (double)ends[i].list_s);
	}
	if (first_s)
		scrape_write_value(
			out, "biomatch_csca_first_end_seconds", "gauge",
			"When the next country has no valid CSCA certificate left, Unix time.",
			(double)first_s);
	passive_close(trust);
}

/* Galleries with series of their own, and the others together. */
struct galleries {
	struct gallery_info list[MAX_GALLERIES + 1]; /* the last: all the others */
	struct service_calibration calibrations[MAX_GALLERIES + 1];
	size_t n, total;
	uint64_t old_rows; /* of all galleries, under a key that is to be left */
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
	uint64_t old_rows;
	size_t n = 0;
	int error = gallery_snapshot_open(ops->store, &snapshot);

	if (error)
		return error;
	do {
		error = gallery_list(snapshot, after, page, PAGE, &n);
		for (size_t i = 0; !error && i < n; i++) {
			error = gallery_rows_to_reencode(snapshot, &page[i], &old_rows);
			if (!error)
				error = service_calibration(ops->service, &page[i], &calibration);
			if (!error)
				scrape_add_gallery(all, &page[i], &calibration, old_rows);
		}
		if (n)
			strcpy(after, page[n - 1].name);
	} while (!error && n == PAGE);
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
	static const char name[] = "biomatch_gallery_calibration_used_ratio";

	metrics_write_head(out, name, "gauge",
			   "How far a gallery's calibration is used up, by each of its limits; "
			   "above 1 searches are refused.");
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
			metrics_write_sample(out, name,
					     (const char *[]){"gallery", all->list[i].name, "limit",
							      limits[l].name, NULL},
					     limits[l].used);
	}
}

static void scrape_write_gallery_families(const struct galleries *all, FILE *out)
{
	static const struct {
		const char *name, *help;
		double (*value)(const struct gallery_info *);
	} families[] = {
		{"biomatch_gallery_subjects", "Subjects of a gallery.", scrape_subjects},
		{"biomatch_gallery_held_subjects", "Subjects under legal hold.", scrape_held},
		{"biomatch_gallery_references", "References of a gallery.", scrape_references},
		{"biomatch_gallery_segments", "Sealed segments of a gallery.", scrape_segments},
		{"biomatch_gallery_tail_rows", "References that are not in a segment yet.",
		 scrape_tail_rows},
	};

	for (size_t f = 0; f < sizeof(families) / sizeof(families[0]); f++) {
		metrics_write_head(out, families[f].name, "gauge", families[f].help);
		for (size_t i = 0; i < all->n; i++) {
			const char *const labels[] = {"gallery", all->list[i].name, NULL};

			metrics_write_sample(out, families[f].name, labels,
					     families[f].value(&all->list[i]));
		}
	}
	scrape_write_value(out, "biomatch_galleries", "gauge", "Galleries.", (double)all->total);
	scrape_write_value(out, "biomatch_references_to_reencode", "gauge",
			   "References that still have to be moved to another key.",
			   (double)all->old_rows);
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
}

static void scrape_write_case_families(const struct service_cases *rows, size_t n, FILE *out)
{
	static const char count[] = "biomatch_cases", used[] = "biomatch_cases_time_used_ratio";

	metrics_write_head(out, count, "gauge",
			   "Cases that no officer has decided, by the purpose that opened them.");
	for (size_t i = 0; i < n; i++) {
		const struct {
			const char *name;
			unsigned n;
		} states[] = {{"open", rows[i].open},
			      {"claimed", rows[i].claimed},
			      {"expired", rows[i].expired}};

		for (size_t s = 0; s < sizeof(states) / sizeof(states[0]); s++)
			metrics_write_sample(out, count,
					     (const char *[]){"purpose", rows[i].purpose, "state",
							      states[s].name, NULL},
					     states[s].n);
	}
	metrics_write_head(out, used, "gauge",
			   "Age of a case by the time in which it can be decided: the highest of "
			   "those that wait.");
	for (size_t i = 0; i < n; i++)
		metrics_write_sample(out, used, (const char *[]){"purpose", rows[i].purpose, NULL},
				     rows[i].time_used);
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

int ops_render_metrics(void *ctx, FILE *out)
{
	const struct ops *ops = ctx;

	scrape_write_build(ops, out);
	scrape_write_process(out);
	scrape_write_parts(ops, out);
	scrape_write_ready(ops, out);
	scrape_write_reloads(ops, out);
	scrape_write_service(ops, out);
	scrape_write_store(ops, out);
	scrape_write_audit(ops, out);
	scrape_write_changes(ops, out);
	scrape_write_standby(ops, out);
	scrape_write_log(ops, out);
	scrape_write_net(ops, out);
	scrape_write_trust(ops, out);
	scrape_write_galleries(ops, out);
	scrape_write_cases(ops, out);
	metrics_write(ops->metrics, out);
	return 200;
}
