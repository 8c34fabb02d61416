#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "features.h"
#include "net/protojson/protojson.h"
#include "passport/passive.h"
#include "service/audit/admin/health.h"
#include "service/core/afterwork.h"
#include "service/core/awaited.h"
#include "service/core/denial_limits.h"
#include "service/core/ending.h"
#include "service/core/packs.h"
#include "service/core/route.h"
#include "service/core/telemetry.h"
#include "service/core/timers.h"
#include "service/replication/standby/feeder.h"
#include "store/db/db.h"
#include "watch/metrics/scrape.h"

/* Two pictures of the largest size, unpacked, with room for the answer. */
#define CALL_MEMORY (2 * (size_t)FACE_MAX_IMAGE_BYTES + (4u << 20))

static int service_start_face(void *ctx, unsigned index, void **state)
{
	(void)index;
	return face_workers_open(ctx, (struct face_workers **)state);
}

static void service_stop_face(void *ctx, void *state)
{
	(void)ctx;
	face_workers_close(state);
}

static int service_ready_face(void *ctx, void *state)
{
	(void)ctx;
	return face_workers_ready(state);
}

/* What they do takes microseconds, and of a large picture milliseconds. */
#define PREPARE_THREADS 2
/* What no call without a deadline should take; one that has one is held to that. */
#define ITEM_MS 60000

static int service_open_pools(struct service *service)
{
	const struct service_options *options = &service->options;
	const struct batch_pool_options common = {
		.capacity = options->queue,
		.wait_ms = options->wait_ms,
		.item_ms = ITEM_MS,
		.prompt = true,
		.spare = true,
		.ctx = service,
		.drop = route_drop,
		.cancelled = route_cancelled,
	};
	struct batch_pool_options prepare = common, read = common, scan = common, face = common,
				  share;
	int error;

	prepare.name = "prepare";
	prepare.threads = PREPARE_THREADS;
	prepare.run = route_prepare;
	read.name = "read";
	read.threads = options->read_threads;
	read.run = route_read;
	scan.name = "scan";
	scan.prompt = false;
	scan.threads = options->scan_threads;
	scan.run = route_scan;
	face.name = "face"; /* prompt: its workers compute, elsewhere */
	face.threads = options->face_threads;
	face.run = route_face;
	face.start = service_start_face;
	face.stop = service_stop_face;
	face.ready = service_ready_face;
	/* An answer may still be owed before a worker is replaced. */
	face.ready_ms = options->worker.run_ms + options->worker.start_ms;
	if (options->staged)
		face.ready_ms += options->staged_worker.start_ms;
	share = scan;
	share.name = "share";
	share.run = route_share;
	error = batch_pool_open(&prepare, &service->prepare);
	if (!error)
		error = batch_pool_open(&read, &service->read);
	if (!error)
		error = batch_pool_open(&scan, &service->scan);
	if (!error && options->cluster.nodes)
		error = batch_pool_open(&share, &service->share);
	return error ? error : batch_pool_open(&face, &service->face);
}

/* Each before those that its threads hand calls on to. */
static void service_close_pools(struct service *service)
{
	struct batch_pool *const pools[] = {service->prepare, service->read, service->face,
					    service->scan, service->share};

	for (size_t i = 0; i < sizeof(pools) / sizeof(pools[0]); i++) {
		if (pools[i])
			batch_pool_close(pools[i]);
	}
}

static int service_open_feature(struct service *service, const struct feature *feature)
{
	for (const struct job *const *job = feature->jobs; job && *job; job++)
		jobs_add(service->jobs, *job, service);
	return feature->open ? feature->open(service) : 0;
}

static int service_start(struct service *service)
{
	int error = denial_limits_open(&service->denial_limits);

	jobs_add(service->jobs, &denial_limits_job, service);
	packs_turn(service);
	if (!error)
		error = timers_open(&service->timers);
	if (!error)
		error = afterwork_open(&service->afterwork);
	if (!error)
		error = service_open_pools(service);
	while (!error && service->features[service->n_features])
		error = service_open_feature(service, service->features[service->n_features++]);
	return error;
}

/* Ends all threads, also after a start that has failed. */
static void service_stop(struct service *service)
{
	service_close_pools(service);
	afterwork_close(service->afterwork);
	for (size_t i = service->n_features; i--;) {
		if (service->features[i]->close)
			service->features[i]->close(service);
	}
	jobs_remove(service->jobs);
	timers_close(service->timers);
	denial_limits_close(service->denial_limits);
	pthread_cond_destroy(&service->idle);
	pthread_mutex_destroy(&service->lock);
}

static int service_open_call(struct service *service, const struct rpc *rpc,
			     const struct service_peer *peer, const struct service_sink *sink,
			     struct service_call **out);

int service_open(const struct service_options *options, struct service **out)
{
	struct service *service = calloc(1, sizeof(*service));
	struct policy_ref *policy = calloc(1, sizeof(*policy));
	int error = BM_ENOMEM;

	if (!service || !policy)
		goto out;
	service->options = *options;
	service->jobs = writer_jobs(options->writer);
	service->features = service_features;
	service->open_call = service_open_call;
	atomic_init(&service->packs.in_use, options->pack);
	service->options.worker.dim = options->pack->dim;
	if (options->staged)
		service->options.staged_worker.dim = options->staged->dim;
	policy->policy = options->policy;
	atomic_init(&policy->refs, 1);
	atomic_init(&policy->is_confirmed, false);
	service->policy = policy;
	service->trust = options->trust;
	pthread_mutex_init(&service->lock, NULL);
	pthread_cond_init(&service->idle, NULL);
	error = service_start(service);
	if (!error) {
		telemetry_begin(service);
		*out = service;
		return 0;
	}
	service_stop(service);
out:
	free(policy);
	free(service);
	return error;
}

/*
 * Takes no more on the streams of messages that were opened before a time: each ends once what it
 * has is answered. Streams of questions are not about the galleries, and end only with the daemon.
 */
static void service_end_streams(struct service *service, int64_t before_ns, int error)
{
	struct service_call *call;

	do {
		pthread_mutex_lock(&service->lock);
		call = service->streams;
		while (call && (call->client.opened_ns >= before_ns ||
				(error != BM_EDRAIN && !call->rpc->stream->take)))
			call = call->next;
		if (call) {
			call_unlist(call);
			/* It may end meanwhile. */
			atomic_fetch_add(&call->owners, 1);
		}
		pthread_mutex_unlock(&service->lock);
		if (call) {
			route_end_stream(call, error);
			call_unref(call);
		}
	} while (call);
}

/* A stream leaves a daemon that has lost the lead with its next request, or after this time. */
#define LEAVE_NS (5 * CLOCK_NS_PER_SEC)

static void service_end_idle_streams(struct service *service)
{
	const int64_t yielded_ns = atomic_load(&service->yielded_ns);
	const int64_t before_ns = clock_monotonic_ns() - LEAVE_NS;

	if (yielded_ns > before_ns)
		return;
	if (writer_role(service->options.writer) == WRITER_SUPERSEDED)
		service_end_streams(service, before_ns, BM_ESUPERSEDED);
	else if (yielded_ns)
		service_end_streams(service, yielded_ns, BM_ESUPERSEDED);
}

void service_listening(struct service *service)
{
	FEATURES_CALL(service, listening, service);
}

void service_tick(struct service *service)
{
	/* Without writes nothing else would notice that there is room again. */
	db_measure(service->options.db);
	telemetry_begin(service);
	denial_limits_sum_up(service, false);
	packs_turn(service);
	FEATURES_CALL(service, tick, service);
	jobs_tick(service->jobs);
	service_end_idle_streams(service);
}

void service_list_ends(struct service *service, struct ends *list)
{
	FEATURES_CALL(service, list_ends, service, list);
}

static struct batch_stat service_look_at_pool(struct batch_pool *pool)
{
	struct batch_stat stat = {0};

	if (pool)
		batch_pool_stat(pool, &stat);
	return stat;
}

void service_stat(struct service *service, struct service_stat *out)
{
	const uint32_t scan_ms = service_look_at_pool(service->scan).late_ms;
	/* Those that search for other nodes are watched with them. */
	const uint32_t share_ms = service_look_at_pool(service->share).late_ms;

	*out = (struct service_stat){
		.faces_work = health_faces_work(service),
		.writes_work = health_writes_work(service),
		.prepare_late_ms = service_look_at_pool(service->prepare).late_ms,
		.read_late_ms = service_look_at_pool(service->read).late_ms,
		.face_late_ms = service_look_at_pool(service->face).late_ms,
		.scan_late_ms = share_ms > scan_ms ? share_ms : scan_ms,
		.changes_late_ms = feeder_late_ms(service->feeder),
	};
	pthread_mutex_lock(&service->lock);
	out->draining = service->draining;
	pthread_mutex_unlock(&service->lock);
}

static void service_write_pool(const char *name, struct batch_pool *pool, struct scrape *out)
{
	const struct batch_stat stat = service_look_at_pool(pool);

	metric_pool_waiting(out, name, (double)stat.waiting);
	metric_pool_threads(out, name, stat.threads);
	metric_pool_busy(out, name, stat.busy);
}

void service_write_metrics(struct service *service, struct scrape *out)
{
	service_write_pool("prepare", service->prepare, out);
	service_write_pool("face", service->face, out);
	service_write_pool("read", service->read, out);
	service_write_pool("scan", service->scan, out);
	metric_face_workers_down(out, service_look_at_pool(service->face).unready);
	pthread_mutex_lock(&service->lock);
	metric_calls_open(out, service->open);
	metric_draining(out, service->draining);
	pthread_mutex_unlock(&service->lock);
	awaited_write_metrics(service, out);
	FEATURES_CALL(service, write_metrics, service, out);
	/* The counted metrics come next, and have to include every verification that was answered.
	 */
	afterwork_await(service);
}

bool service_admits(struct service *service, const char *uri)
{
	bool admits;

	pthread_mutex_lock(&service->lock);
	admits = policy_admits(service->policy->policy, uri);
	pthread_mutex_unlock(&service->lock);
	return admits;
}

void service_drain(struct service *service)
{
	pthread_mutex_lock(&service->lock);
	service->draining = true;
	pthread_mutex_unlock(&service->lock);
	FEATURES_CALL(service, drain, service);
	service_end_streams(service, CLOCK_FOREVER, BM_EDRAIN);
	timers_hurry(service->timers);
}

void service_close(struct service *service)
{
	service_drain(service);
	pthread_mutex_lock(&service->lock);
	while (service->open)
		pthread_cond_wait(&service->idle, &service->lock);
	pthread_mutex_unlock(&service->lock);
	jobs_stop(service->jobs);
	/* The writer is still running, and writes these, too. */
	denial_limits_sum_up(service, true);
	jobs_flush(service->jobs, &denial_limits_job);
	service_stop(service);
	passive_close(service->trust);
	policy_unref(service->policy);
	policy_unref(service->next_policy);
	free(service);
}

static const struct rpc *service_find_rpc(const char *path)
{
	for (const struct feature *const *feature = service_features; *feature; feature++) {
		for (const struct rpc *const *rpc = (*feature)->rpcs; *rpc; rpc++) {
			if (!strcmp((*rpc)->path, path))
				return *rpc;
		}
	}
	return NULL;
}

/* The call's shell: what the transport may still ask about after the end. */
static struct service_call *service_new_call(const struct service_peer *peer,
					     const struct service_sink *sink)
{
	struct service_call *call = calloc(1, sizeof(*call));

	if (!call)
		return NULL;
	call->client = (struct call_client){
		.sink = *sink,
		.uri = strdup(peer->uri),
		.traceparent = strdup(peer->traceparent ? peer->traceparent : ""),
		.serial = strdup(peer->serial ?: ""),
		.opened_ns = clock_monotonic_ns(),
		.deadline_ns = peer->deadline_ns,
		.impersonal = peer->impersonal,
		.json_limit = peer->json_limit,
		.charset = peer->charset,
	};
	if (peer->person) {
		call->client.person = strdup(peer->person);
		call->client.title = strdup(peer->title);
		call->client.staff_id = strdup(peer->staff_id ? peer->staff_id : "");
	}
	if (peer->version)
		version_copy(peer->version, strlen(peer->version), call->client.version);
	call->wait.position = peer->at_least;
	atomic_init(&call->owners, 1);
	if (call->client.uri && call->client.traceparent && call->client.serial &&
	    (!peer->person || (call->client.person && call->client.title && call->client.staff_id)))
		return call;
	call_unref(call);
	return NULL;
}

uint64_t service_position(const struct service *service)
{
	return writer_position(service->options.writer);
}

/* What the request says is read in its turn, and the turn depends on who asks. */
static void service_set_turn(struct service_call *call)
{
	const char *uri = call->client.uri;

	call->item.owner = bytes_checksum(uri, strlen(uri));
	call->item.priority =
		call->rpc->access == ACCESS_POLICY
			? policy_priority(call->policy->policy, uri, call->rpc->operation)
			: BATCH_LANE;
}

/*
 * Makes the call one of the service's. BM_EDRAIN for a stream that would not end by itself; one
 * that is listed may be ended at any time. The same for every call but the standby's, once its
 * stream has caught up.
 */
static int service_add_call(struct service *service, struct service_call *call)
{
	bool stays = service_call_takes_messages(call);
	struct policy_ref *former;
	int error = 0;

	call->contact = writer_contact(service->options.writer);
	pthread_mutex_lock(&service->lock);
	former = service_turn_policy(service);
	if (service->draining && (stays || feeder_refuses(service->feeder, call->rpc))) {
		error = BM_EDRAIN;
	} else {
		atomic_fetch_add(&call->owners, 1);
		call->policy = service->policy;
		call->pack = service_pack(service);
		atomic_fetch_add(&call->policy->refs, 1);
		service->open++;
		service_set_turn(call);
		if (stays)
			call_list(call);
	}
	pthread_mutex_unlock(&service->lock);
	policy_unref(former);
	return error;
}

static int service_open_call(struct service *service, const struct rpc *rpc,
			     const struct service_peer *peer, const struct service_sink *sink,
			     struct service_call **out)
{
	struct service_call *call = service_new_call(peer, sink);
	int error = 0;

	if (!call)
		return BM_ENOMEM;
	call->service = service;
	call->rpc = rpc;
	arena_init(&call->arena, CALL_MEMORY);
	if (rpc->stream && rpc->stream->take) {
		call->state = call_alloc(call, rpc->state_size);
		error = call->state ? 0 : BM_ENOMEM;
	}
	if (!error)
		error = service_add_call(service, call);
	if (!error) {
		*out = call;
		return 0;
	}
	arena_deinit(&call->arena);
	call_unref(call);
	return error;
}

int service_call_open(struct service *service, const char *path, const struct service_peer *peer,
		      const struct service_sink *sink, struct service_call **out)
{
	const struct rpc *rpc = service_find_rpc(path);

	if (!rpc || (rpc->access == ACCESS_REFLECTION && !service->options.reflection))
		return BM_EUNIMPL;
	if (peer->is_unary && (rpc->stream || !protojson_find_method(path)))
		return BM_EUNIMPL;
	return service_open_call(service, rpc, peer, sink, out);
}
