#include "daemon.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/file.h"
#include "base/keysource.h"
#include "base/log.h"
#include "base/pkcs11.h"
#include "base/priority.h"
#include "base/stamp.h"
#include "base/version.h"
#include "biomatch/client.h"
#include "capacity.h"
#include "face/pack/losses.h"
#include "face/pack/pack.h"
#include "face/worker/faceworker.h"
#include "lockout.h"
#include "match/score/score.h"
#include "officers.h"
#include "offline.h"
#include "ops.h"
#include "passport/passive.h"
#include "policy/policy.h"
#include "policy/review.h"
#include "process.h"
#include "reload.h"
#include "service/peer_state.h"
#include "store/db/db.h"
#include "store/gallery/gallery.h"
#include "store/keys/keys.h"
#include "store/sharedlog/sharedlog.h"
#include "store/writer/writer.h"
#include "tokens.h"

_Static_assert(POLICY_MAX_CANDIDATES == GALLERY_MAX_CANDIDATES,
	       "a policy may allow what a search can");
_Static_assert(POLICY_MESSAGE_LEN <= DAEMON_MESSAGE_LEN && PACK_MESSAGE_LEN <= DAEMON_MESSAGE_LEN,
	       "messages are handed through");

/* Puts what failed in front of the error's own text. */
static int daemon_fail(char message[DAEMON_MESSAGE_LEN], int error, const char *what)
{
	snprintf(message, DAEMON_MESSAGE_LEN, "%s: %s", what, bm_error_text(error));
	return error;
}

static int daemon_open_keys(const struct conf *conf, bool checks, struct keys **out,
			    char message[DAEMON_MESSAGE_LEN])
{
	int error = keys_open(conf->store.key, out);

	if (error)
		return keysource_explain(conf->store.key, error, message, DAEMON_MESSAGE_LEN);
	error = keys_open_signing(*out, conf->audit.key);
	/* Decisions need no signature, so the daemon starts before the audit key's token. */
	if (error == BM_ETOKEN && !checks && keys_sign_in_token(*out))
		return 0;
	return error ? keysource_explain(conf->audit.key, error, message, DAEMON_MESSAGE_LEN) : 0;
}

static int daemon_check_log(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	char reason[256] = "";
	int error = conf->store.postgresql.conninfo
			    ? sharedlog_check(conf->store.postgresql.conninfo, reason)
			    : 0;

	if (error)
		snprintf(message, DAEMON_MESSAGE_LEN, "store.postgresql.conninfo: %s", reason);
	return error;
}

static struct service_provider daemon_provider_of(const struct conf *conf)
{
	return (struct service_provider){
		.issuer = conf->officers.oidc.issuer,
		.client_id = conf->officers.oidc.client_id,
		.scope = conf->officers.oidc.scope,
		.name_claim = conf->officers.oidc.name_claim,
		.rank_claim = conf->officers.oidc.rank_claim,
		.id_claim = conf->officers.oidc.id_claim,
		.client_secret = conf->officers.oidc.client_secret,
		.ca = conf->officers.oidc.ca,
		.session_ms = conf->officers.oidc.session,
	};
}

static int daemon_check_provider(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	const struct service_provider provider = daemon_provider_of(conf);

	return service_check_provider(&provider, message);
}

/* The leader may be away now; this daemon's own files must be in order. */
static int daemon_check_leader(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	const struct biomatch_options options = {.target = conf->follow.leader,
						 .certificate = conf->follow.certificate,
						 .private_key = conf->follow.private_key,
						 .ca = conf->follow.ca,
						 .server_name = conf->follow.server_name};
	char reason[BIOMATCH_MESSAGE_MAX] = "";
	struct biomatch_client *client;
	int error = conf->follow.leader ? biomatch_client_open(&options, &client, reason) : 0;

	if (error)
		snprintf(message, DAEMON_MESSAGE_LEN, "follow: %s",
			 *reason ? reason : bm_error_text(error));
	if (error || !conf->follow.leader)
		return error;
	biomatch_client_close(client);
	/* As for the server's own key: with this one, others could follow in the daemon's name. */
	if (file_check_secret(conf->follow.private_key) && errno == EPERM)
		log_warning("private_key_readable", "file=%s hint=%s", conf->follow.private_key,
			    "others than its owner can read it; give it mode 0600");
	return 0;
}

/* What is read and never written, as --check-config reads it too. */
static int daemon_open_inputs(struct daemon *d, bool verify_pack, char message[DAEMON_MESSAGE_LEN])
{
	const struct conf *conf = d->conf;
	int error = score_init(conf->match.kernel);

	if (error) {
		snprintf(message, DAEMON_MESSAGE_LEN,
			 "match.kernel: this machine cannot run \"%s\"", conf->match.kernel);
		return error;
	}
	pkcs11_serve();
	error = daemon_open_keys(conf, verify_pack, &d->keys, message);
	if (!error)
		error = pack_open(conf->face.pack, verify_pack, &d->pack, message);
	if (!error && conf->face.staged)
		error = pack_open(conf->face.staged, verify_pack, &d->staged, message);
	if (!error && !d->pack->recognisability.weights)
		log_warning("pack_without_gate", "pack=%s reason=%s", d->pack->model,
			    "strangers may match whose pictures share a fault; make a gate with "
			    "biomatch calibrate --gate");
	/* A check reports a faulty file, even if a start would go on with the former policy. */
	if (!error)
		error = verify_pack ? daemon_open_policy(conf->policy.file, d->pack, d->staged,
							 &d->policy, message)
				    : daemon_read_policies(d, message);
	if (!error)
		error = daemon_open_trust(d, message);
	if (!error)
		error = daemon_check_leader(conf, message);
	if (!error)
		error = daemon_check_log(conf, message);
	if (!error)
		error = daemon_check_provider(conf, message);
	return error;
}

/* Before there are calls: none of them may write beside the log. */
static int daemon_open_log(struct daemon *d, char message[DAEMON_MESSAGE_LEN])
{
	const struct conf *conf = d->conf;
	const struct sharedlog_options options = {
		.conninfo = conf->store.postgresql.conninfo,
		.node = conf->store.postgresql.node,
		.allow_single = conf->store.postgresql.allow_single,
		.patience_ms = conf->store.postgresql.patience,
		.keys = d->keys,
		.dated_key = conf->store.postgresql.dated_key,
	};
	const struct writer_sharing sharing = {
		.max_group = conf->store.postgresql.max_group,
		.patience_ms = conf->store.postgresql.patience,
		.max_age_ms = conf->store.postgresql.max_age,
		.decisions_too = !strcmp(conf->audit.replicate, "before"),
		.max_unshipped = conf->audit.unshipped,
		.lacks_dated_key = !conf->store.postgresql.dated_key,
	};
	char reason[WRITER_MESSAGE_MAX] = "";
	int error;

	if (strcmp(conf->store.log, "postgresql"))
		return 0;
	error = sharedlog_open(&options, &d->log);
	if (error == BM_EKEY)
		snprintf(reason, sizeof(reason),
			 "%s holds no dated key that this daemon alone may read",
			 options.dated_key);
	if (!error)
		error = writer_share(d->writer, d->log, &sharing, reason);
	if (error)
		snprintf(message, DAEMON_MESSAGE_LEN, "store.log: %s",
			 *reason ? reason : bm_error_text(error));
	return error;
}

/* --check-config refuses it. Here one purpose must not keep all others from working. */
static void daemon_judge_policy(const struct daemon *d)
{
	char message[DAEMON_MESSAGE_LEN];

	if (offline_judge_policy(d->store, d->pack, d->staged, d->policy, message) == BM_ECONF)
		log_warning("policy_unsupported", "message=%s", message);
}

static int daemon_open_store(struct daemon *d, char message[DAEMON_MESSAGE_LEN])
{
	const struct conf *conf = d->conf;
	const struct writer_options options = {
		.capacity = conf->store.queue,
		.max_group = conf->store.max_group,
		.changes = {.age_ms = conf->changes.age, .entries = conf->changes.entries},
		.follows = conf->follow.leader,
		.max_age_ms = conf->follow.max_age,
		.on_disk = timekeeper_note_change,
		.ctx = &d->timekeeper,
	};
	char reason[256] = "";
	const struct db_options db_options = {
		.map_size = conf->store.map_size,
		.scrubbing = conf->store.scrub ? DB_SCRUB : DB_NO_SCRUB,
	};
	const int64_t served_ms = timekeeper_last_served_ms(conf->store.path);
	int error = offline_check_finished(conf, message);

	if (error)
		return error;
	error = db_open(conf->store.path, &db_options, &d->db, reason);
	if (error) {
		snprintf(message, DAEMON_MESSAGE_LEN, "%s",
			 *reason ? reason : bm_error_text(error));
		return error;
	}
	/* A daemon that was killed may have erased without getting to it. */
	db_want_scrub(d->db);
	error = gallery_store_open(d->db, d->keys, d->pack, &d->store);
	if (!error)
		error = offline_notice_copy(conf, d->db);
	if (!error) {
		timekeeper_init(&d->timekeeper, conf, d->db,
				gallery_store_was_upgraded(d->store) ? served_ms : 0);
		gallery_store_set_staged(d->store, d->staged);
		gallery_store_set_shared(d->store, !strcmp(conf->store.log, "postgresql"));
	}
	if (!error)
		daemon_choose_policy(d);
	if (!error && d->staged)
		daemon_judge_policy(d);
	if (!error)
		error = writer_open(d->db, d->store, d->keys, &options, &d->writer);
	return error ? daemon_fail(message, error, conf->store.path) : daemon_open_log(d, message);
}

static struct faceworker_options daemon_worker_options_of(const struct conf *conf, char *pack)
{
	return (struct faceworker_options){
		.program = conf->face.program,
		.pack_dir = pack,
		.start_ms = conf->face.start,
		.run_ms = conf->face.run,
		.max_memory = conf->face.max_memory,
		.precision = conf->face.precision,
	};
}

static int daemon_load_policy(struct daemon *d, char message[DAEMON_MESSAGE_LEN])
{
	const int error = service_load_policy(d->service, message);

	return error && !*message ? daemon_fail(message, error, "the stored policy") : error;
}

/*
 * Nothing is left to lose once the first model has been dropped. A staged pack of the same model
 * replaces face.pack without that step, so its losses count.
 */
static void daemon_find_losses(const struct daemon *d, const uint8_t serving[PACK_SHA256_LEN],
			       struct pack_losses *out)
{
	out->n = 0;
	if (d->staged && !memcmp(serving, d->pack->digest, PACK_SHA256_LEN))
		pack_find_losses(d->pack, d->staged, out);
}

static void daemon_log_losses(const struct daemon *d)
{
	struct pack_losses losses;

	daemon_find_losses(d, service_pack(d->service)->digest, &losses);
	for (size_t i = 0; i < losses.n; i++)
		log_warning("staged_pack_loses", "pack=%s protection=%s", d->staged->model,
			    losses.texts[i]);
}

static int daemon_open_service(struct daemon *d, char message[DAEMON_MESSAGE_LEN])
{
	const struct conf *conf = d->conf;
	const struct service_options options = {
		.db = d->db,
		.store = d->store,
		.writer = d->writer,
		.keys = d->keys,
		.pack = d->pack,
		.policy = d->policy,
		.two_persons = daemon_has_two_persons(conf),
		.trust = d->trust,
		.crls = d->crls,
		.metrics = d->metrics,
		.worker = daemon_worker_options_of(conf, conf->face.pack),
		.staged = d->staged,
		.staged_worker = daemon_worker_options_of(conf, conf->face.staged),
		.staged_threads = conf->face.staged_workers,
		.face_threads = conf->face.workers,
		.read_threads = conf->match.readers,
		.scan_threads = conf->match.scanners,
		.queue = conf->server.queue,
		.wait_ms = conf->server.wait,
		.checkpoint_ms = conf->audit.checkpoint,
		.final_ms = d->log && conf->store.postgresql.dated_key
				    ? conf->store.postgresql.erase_within
				    : 0,
		.reflection = conf->server.reflection,
		.cluster = {.log = d->log,
			    .nodes = d->log ? conf->store.postgresql.peers : NULL,
			    .node = conf->store.postgresql.node,
			    .certificate = conf->server.certificate,
			    .private_key = conf->server.private_key,
			    .ca = conf->server.client_ca,
			    .share_from = conf->store.postgresql.share_from,
			    .keep_ms = conf->store.postgresql.keep},
		.leader = {.target = conf->follow.leader,
			   .server_name = conf->follow.server_name,
			   .certificate = conf->follow.certificate,
			   .private_key = conf->follow.private_key,
			   .ca = conf->follow.ca,
			   .purpose = conf->follow.purpose ?: ""},
		.provider = daemon_provider_of(conf),
		.version = bm_version,
		.reload = daemon_ask_reload,
		.reload_ctx = d,
	};
	int error;

	/* The service adds the stored lists, and needs their CAs for that. */
	daemon_read_lists(d);
	error = service_open(&options, &d->service);
	if (error)
		return daemon_fail(message, error, "the face workers did not start");
	d->policy = NULL;
	d->trust = NULL;
	daemon_log_losses(d);
	if (d->reviews_policy)
		return daemon_review_start(d, options.policy, message);
	error = options.two_persons ? daemon_load_policy(d, message) : 0;
	if (!error) {
		daemon_log_doubts(d);
		daemon_watch_acceptance(d);
	}
	return error;
}

static struct net_options daemon_net_options_of(const struct conf *conf, const char *listen)
{
	return (struct net_options){
		.listen = listen ? listen : conf->server.listen,
		.certificate = conf->server.certificate,
		.private_key = conf->server.private_key,
		.client_ca = conf->server.client_ca,
		.crl = conf->server.crl,
		.own_crl = conf->own_crl,
		.endpoint_names = conf->server.endpoint_names,
		.allows_tls_1_2 = !strcmp(conf->server.min_tls, "1.2"),
		.json = conf->server.json,
		.threads = conf->server.threads,
		.max_connections = conf->server.max_connections,
		.max_streams = conf->server.max_streams,
		.person_field = conf->officers.name_field,
		.title_field = conf->officers.rank_field,
		.id_field = conf->officers.id_field,
		.max_message = conf->server.max_message,
		.max_connection_bytes = conf->server.max_connection_bytes,
		.max_total_bytes = conf->server.max_total_bytes,
		.connection_share = conf->server.connection_share,
		.handshake_ms = conf->server.handshake,
		.idle_ms = conf->server.idle,
		.request_ms = conf->server.request,
		.stall_ms = conf->server.stall,
	};
}

static int daemon_open_net(struct daemon *d, const char *listen, char message[DAEMON_MESSAGE_LEN])
{
	const struct net_handler handler = transport_handler(&d->transport);
	char reason[256] = "";
	int error;

	d->transport = (struct transport){.service = d->service, .metrics = d->metrics};
	d->net_options = daemon_net_options_of(d->conf, listen);
	d->net_options.crls = d->crls;
	error = net_server_open(&d->net_options, &handler, &d->net, reason);
	if (error)
		snprintf(message, DAEMON_MESSAGE_LEN, "%s",
			 *reason ? reason : bm_error_text(error));
	return error;
}

/* A person sends one call at a time. */
#define OFFICERS_CONNECTIONS 1024
#define OFFICERS_STREAMS     16

static int daemon_open_officers(struct daemon *d, char message[DAEMON_MESSAGE_LEN])
{
	const struct net_handler handler = transport_officers_handler(&d->transport);
	char reason[256] = "";
	int error;

	if (!d->conf->officers.listen)
		return 0;
	officers_init(&d->officers_page, d->conf);
	d->officers_options = daemon_net_options_of(d->conf, d->conf->officers.listen);
	d->officers_options.web = &d->officers_page.web;
	d->officers_options.crls = d->crls;
	d->officers_options.threads = 1;
	d->officers_options.max_connections = OFFICERS_CONNECTIONS;
	d->officers_options.max_streams = OFFICERS_STREAMS;
	error = net_server_open(&d->officers_options, &handler, &d->officers, reason);
	if (error)
		snprintf(message, DAEMON_MESSAGE_LEN, "officers.listen: %s",
			 *reason ? reason : bm_error_text(error));
	else
		log_notice("officers_page", "port=%u", net_server_port(d->officers));
	return error;
}

static int daemon_open_console(struct daemon *d, char message[DAEMON_MESSAGE_LEN])
{
	char reason[256] = "";
	int error;

	d->ops = (struct ops){
		.conf = d->conf,
		.db = d->db,
		.store = d->store,
		.writer = d->writer,
		.service = d->service,
		.net = d->net,
		.officers = d->officers,
		.metrics = d->metrics,
		.started_ms = clock_wall_ms(),
		.policy_refused = atomic_load(&d->ops.policy_refused),
	};
	error = trends_open(db_path(d->db), &d->ops.trends);
	if (!error)
		error = status_open(&d->ops, &d->ops.status);
	if (!error)
		error = tokens_watch(d);
	if (error)
		return daemon_fail(message, error, "biomatchd");
	if (!d->conf->ops.enabled)
		return 0;
	error = ops_open(&d->ops, d->conf->ops.listen, d->conf->ops.names, &d->console, reason);
	if (error)
		snprintf(message, DAEMON_MESSAGE_LEN, "ops.listen: %s",
			 *reason ? reason : bm_error_text(error));
	return error;
}

/* The signal that ends the daemon, a second time. */
static bool daemon_told_to_hurry(void *ctx)
{
	static const struct timespec now = {0};
	sigset_t signals;

	(void)ctx;
	process_signals(&signals);
	sigdelset(&signals, SIGHUP);
	return sigtimedwait(&signals, NULL, &now) > 0;
}

/*
 * Closes what is open. Calls reach from the network into the service and back, so that first no
 * thread of the network may be left that opens or cancels them; then the service finishes them;
 * then the network forgets them. Calls have wait_ms to end by themselves.
 */
static void daemon_close_parts(struct daemon *d, uint32_t wait_ms)
{
	struct net_stopped *stopped = NULL, *officers = NULL;

	if (d->officers)
		officers = net_server_stop(d->officers, wait_ms, daemon_told_to_hurry, NULL);
	if (d->net)
		stopped = net_server_stop(d->net, wait_ms, daemon_told_to_hurry, NULL);
	ticker_stop(&d->tokens);
	timekeeper_stop(&d->timekeeper);
	if (d->console)
		console_close(d->console);
	if (d->ops.status)
		status_close(d->ops.status);
	trends_close(d->ops.trends);
	if (d->service)
		service_close(d->service);
	if (stopped)
		net_stopped_free(stopped);
	if (officers)
		net_stopped_free(officers);
	if (d->writer)
		writer_close(d->writer);
	sharedlog_close(d->log);
	if (d->store)
		gallery_store_close(d->store);
	if (d->db)
		db_close(d->db);
	passive_close(d->trust);
	crls_unref(d->crls);
	if (d->policy)
		policy_close(d->policy);
	if (d->former_policy)
		policy_close(d->former_policy);
	free(d->kept.text);
	if (d->pack)
		pack_close(d->pack);
	if (d->staged)
		pack_close(d->staged);
	if (d->keys)
		keys_close(d->keys);
	if (d->metrics)
		metrics_close(d->metrics);
	if (d->source.applied)
		conf_close(d->source.applied);
	daemon_forget_reload(&d->reloads.next);
	pthread_cond_destroy(&d->reloads.done);
	pthread_mutex_destroy(&d->reloads.lock);
	free(d);
}

static struct daemon *daemon_new_daemon(const struct conf *conf)
{
	struct daemon *d = calloc(1, sizeof(*d));

	if (!d)
		return NULL;
	d->conf = d->source.given = conf;
	d->source.map_size = conf->store.map_size;
	pthread_mutex_init(&d->reloads.lock, NULL);
	pthread_cond_init(&d->reloads.done, NULL);
	return d;
}

int daemon_open(const struct conf *conf, const char *listen, struct daemon **out,
		char message[DAEMON_MESSAGE_LEN])
{
	struct daemon *d = daemon_new_daemon(conf);
	int error;

	if (!d)
		return daemon_fail(message, BM_ENOMEM, "biomatchd");
	d->crls = crls_new();
	error = d->crls ? metrics_open(&d->metrics) : BM_ENOMEM;
	if (error)
		(void)daemon_fail(message, error, "biomatchd");
	if (!error)
		error = daemon_open_inputs(d, false, message);
	/* Background work that the last run has left waits for the start, a minute at most. */
	priority_claim(clock_monotonic_ns() + 60 * CLOCK_NS_PER_SEC);
	if (!error)
		error = daemon_open_store(d, message);
	if (!error)
		error = daemon_open_service(d, message);
	priority_claim(0);
	if (!error)
		error = timekeeper_start(&d->timekeeper, d->writer);
	if (!error)
		error = daemon_open_net(d, listen, message);
	if (!error)
		service_listening(d->service);
	if (!error)
		error = daemon_open_officers(d, message);
	if (!error)
		error = daemon_open_console(d, message);
	if (!error && crypto_ever_ran_out())
		error = daemon_fail(message, BM_ENOMEM, "OpenSSL");
	if (error) {
		daemon_close_parts(d, 0);
		return error;
	}
	daemon_save_policy(d);
	log_notice("daemon_ready", "version=%s port=%u ops_port=%u model=%s kernel=%s workers=%u",
		   bm_version, net_server_port(d->net), d->console ? console_port(d->console) : 0,
		   service_pack(d->service)->model, score_kernel()->name, conf->face.workers);
	*out = d;
	return 0;
}

void daemon_close(struct daemon *daemon)
{
	const uint32_t drain_ms = daemon->conf->server.drain;
	const int64_t end_ns = clock_monotonic_ns() + drain_ms * CLOCK_NS_PER_MS;
	bool has_time;

	log_notice("daemon_draining", "limit_ms=%u", drain_ms);
	service_drain(daemon->service);
	/* The last quarter is for the calls that are still open if the standby has not come. */
	has_time = service_hand_over(daemon->service, drain_ms - drain_ms / 4, daemon_told_to_hurry,
				     NULL);
	daemon_close_parts(daemon, has_time ? (uint32_t)clock_poll_timeout(end_ns) : 0);
	log_notice("daemon_ended", NULL);
}

uint16_t daemon_port(const struct daemon *daemon)
{
	return net_server_port(daemon->net);
}

/* Whether every part moves; what begins to hang, or moves again, is logged. */
static bool daemon_watch_parts(struct daemon *daemon)
{
	struct ops_part parts[OPS_PARTS];

	ops_look(&daemon->ops, parts);
	for (unsigned i = 0; i < OPS_PARTS; i++) {
		const unsigned bit = 1u << i;
		bool hangs = ops_part_hangs(&parts[i]);

		if (hangs == !!(daemon->hanging & bit))
			continue;
		daemon->hanging ^= bit;
		if (hangs)
			log_error("part_hangs", "part=%s late_ms=%u", parts[i].name,
				  parts[i].late_ms);
		else
			log_notice("part_moves", "part=%s", parts[i].name);
	}
	return !daemon->hanging;
}

bool daemon_tick(struct daemon *daemon)
{
	service_tick(daemon->service);
	writer_set_ready(daemon->writer, ops_is_ready(&daemon->ops));
	daemon_watch_files(daemon);
	daemon_save_policy(daemon);
	daemon_answer_dry_run(daemon);
	return daemon_watch_parts(daemon);
}

static int daemon_check_certificates(const struct conf *conf, char warning[256],
				     char message[DAEMON_MESSAGE_LEN])
{
	const struct net_options options = daemon_net_options_of(conf, NULL);
	const int error = net_check_certificates(&options, warning);

	if (error)
		snprintf(message, DAEMON_MESSAGE_LEN, "%s",
			 *warning ? warning : bm_error_text(error));
	return error;
}

/*
 * A face worker is known to start once one has, in its sandbox and as the user that checks. The
 * log says which step failed.
 */
static int daemon_check_worker(const struct daemon *d, const struct pack *pack, char *pack_dir,
			       double *ms, char message[DAEMON_MESSAGE_LEN])
{
	struct faceworker_options options = daemon_worker_options_of(d->conf, pack_dir);
	struct faceworker *worker;
	int error;

	options.dim = pack->dim;
	/* Whoever checks wants to read what is wrong, and nothing else. */
	if (log_get_level() > LOG_LEVEL_WARNING)
		log_set_level(LOG_LEVEL_WARNING);
	error = faceworker_open(&options, &worker);
	if (error) {
		snprintf(message, DAEMON_MESSAGE_LEN,
			 "%s: no face worker starts as this user; the line above says why",
			 options.program);
		return error;
	}
	*ms = capacity_measure(worker);
	faceworker_close(worker);
	return 0;
}

static int daemon_check_workers(const struct daemon *d, char message[DAEMON_MESSAGE_LEN])
{
	double ms = 0, staged_ms = 0;
	int error = daemon_check_worker(d, d->pack, d->conf->face.pack, &ms, message);

	if (!error && d->staged)
		error = daemon_check_worker(d, d->staged, d->conf->face.staged, &staged_ms,
					    message);
	if (error)
		return error;
	capacity_print(d->conf, d->pack->model, ms);
	if (d->staged)
		capacity_print(d->conf, d->staged->model, staged_ms);
	if (ms > 0 && staged_ms > 0)
		capacity_print(d->conf, "both, after a cut-over", ms + staged_ms);
	return 0;
}

/* Warns of each purpose that a pack cannot hold, and returns their number. */
static size_t daemon_judge_pack(const struct daemon *d, const char *option, const struct pack *pack)
{
	char reason[POLICY_MESSAGE_LEN];
	size_t n, failed = 0;
	const struct policy_purpose *purposes = policy_purposes(d->policy, &n);

	for (size_t i = 0; i < n; i++) {
		if (!policy_check_purpose(d->policy, i, pack, reason))
			continue;
		fprintf(stderr, "warning: %s: %s cannot hold the purpose %s: %s\n", option,
			pack->model, purposes[i].name, reason);
		failed++;
	}
	return failed;
}

/* The daemon starts if the pack in use holds the policy, so the other one only gets warnings. */
static void daemon_judge_packs(const struct daemon *d, char remark[DAEMON_MESSAGE_LEN])
{
	size_t failed;

	*remark = '\0';
	if (!d->staged)
		return;
	(void)fflush(stdout);
	(void)daemon_judge_pack(d, "face.pack", d->pack);
	failed = daemon_judge_pack(d, "face.staged", d->staged);
	if (failed)
		snprintf(remark, DAEMON_MESSAGE_LEN,
			 "the staged pack %s cannot hold %zu of the policy's purposes, so a "
			 "cut-over would "
			 "be refused",
			 d->staged->model, failed);
}

/* Each loss has a warning of its own, so any other remark stays. */
static void daemon_print_losses(const struct daemon *d, const uint8_t serving[PACK_SHA256_LEN],
				char remark[DAEMON_MESSAGE_LEN])
{
	struct pack_losses losses;

	daemon_find_losses(d, serving, &losses);
	for (size_t i = 0; i < losses.n; i++)
		fprintf(stderr, "warning: face.staged: %s loses %s\n", d->staged->model,
			losses.texts[i]);
	if (losses.n && !*remark)
		snprintf(remark, DAEMON_MESSAGE_LEN,
			 "the staged pack %s loses %zu of the protections of %s", d->staged->model,
			 losses.n, d->pack->model);
}

/* A new store of a daemon that follows nobody begins with face.pack. */
static int daemon_check_first_pack(const struct daemon *d, char message[DAEMON_MESSAGE_LEN])
{
	char path[PATH_MAX];
	size_t n;
	int error = 0;

	snprintf(path, sizeof(path), "%s/data.mdb", d->conf->store.path);
	if (!d->staged || d->conf->follow.leader || d->conf->store.postgresql.conninfo ||
	    !access(path, F_OK))
		return 0;
	(void)policy_purposes(d->policy, &n);
	for (size_t i = 0; !error && i < n; i++)
		error = policy_check_purpose(d->policy, i, d->pack, message);
	return error;
}

int daemon_check(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	struct daemon *d = daemon_new_daemon(conf);
	char warning[256] = "", waits[DAEMON_MESSAGE_LEN] = "";
	uint8_t serving[PACK_SHA256_LEN];
	size_t doubts = 0;
	int error;

	if (!d)
		return daemon_fail(message, BM_ENOMEM, "biomatchd");
	error = daemon_open_inputs(d, true, message);
	if (!error)
		error = policy_check_possible(d->policy, message);
	if (!error)
		error = daemon_check_certificates(conf, warning, message);
	if (!error) {
		memcpy(serving, d->pack->digest, sizeof(serving));
		error = offline_check_models(conf, d->policy, &doubts, waits, serving, message);
	}
	if (!error)
		error = daemon_check_first_pack(d, message);
	/* --check-upgrade names no program. */
	if (!error && conf->face.program)
		error = daemon_check_workers(d, message);
	if (!error)
		daemon_judge_packs(d, message);
	if (!error && *warning)
		snprintf(message, DAEMON_MESSAGE_LEN, "%s", warning);
	if (!error && *waits)
		snprintf(message, DAEMON_MESSAGE_LEN, "%s", waits);
	if (!error && !*message)
		(void)!lockout_check_local(conf, d->policy, message);
	if (!error && !*message && doubts)
		snprintf(message, DAEMON_MESSAGE_LEN, "the policy has %zu doubtful setting%s",
			 doubts, doubts == 1 ? "" : "s");
	if (!error)
		daemon_print_losses(d, serving, message);
	daemon_close_parts(d, 0);
	return error;
}
