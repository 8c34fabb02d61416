/*
 * The service without sockets: a real store, real face workers, a policy, and
 * calls made as the transport makes them.
 */
#ifndef TESTS_LOOPBACK_H
#define TESTS_LOOPBACK_H

#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/version.h"
#include "biomatch/v1/audit.pb-c.h"
#include "match/score/score.h"
#include "net/wire/wire.h"
#include "policy/policy.h"
#include "service/service.h"
#include "store/audit/audit.h"
#include "store/writer/writer.h"
#include "tempdir.h"
#include "watch/metrics/metrics.h"

#define LOOPBACK_LANE  "biomatch://test/gate-hall/lane/1"
#define LOOPBACK_ADMIN "biomatch://test/office/admin/1"

struct loopback {
	char dir[64];
	struct pack *pack;
	const struct pack *staged; /* of a second model, which the same workers serve; or NULL */
	struct keys *keys;
	struct db *db;
	struct gallery_store *store;
	struct writer *writer;
	struct metrics *metrics;
	struct service *service;
};

/* A change of the store by a test. */
struct loopback_write {
	struct writer_job job;
	void (*write)(struct db_txn *txn, void *ctx);
	void *ctx;
	sem_t over;
	int error;
};

static inline int loopback_write_apply(struct writer_job *job, struct gallery_store *store,
				       struct db_txn *txn)
{
	struct loopback_write *one = (void *)job;

	(void)store;
	one->write(txn, one->ctx);
	return txn->error;
}

static inline void loopback_write_done(struct writer_job *job, int error)
{
	struct loopback_write *one = (void *)job;

	one->error = error;
	sem_post(&one->over);
}

/* Only the writer's thread may write: it calls the function, whose failed assertion ends all. */
static inline void loopback_write(struct loopback *l, void (*write)(struct db_txn *txn, void *ctx),
				  void *ctx)
{
	struct loopback_write one = {
		.job = {.apply = loopback_write_apply,
			.done = loopback_write_done,
			.shared = true,
			.deadline_ns = CLOCK_FOREVER},
		.write = write,
		.ctx = ctx,
	};

	sem_init(&one.over, 0, 0);
	assert_int_equal(writer_submit(l->writer, &one.job), 0);
	while (sem_wait(&one.over))
		;
	sem_destroy(&one.over);
	assert_int_equal(one.error, 0);
}

/* One call and what came back. */
struct exchange {
	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct service_call *call;
	unsigned messages;
	uint8_t *data; /* the last message */
	size_t len;
	bool finished, gone; /* gone: the client left */
	enum grpc_status status;
	char text[512];
	struct arena arena;
	const char *reason, *field;
};

static const char loopback_policy[] =
	"version: test-1\n"
	"deployment: test\n"
	"purposes:\n"
	"  - name: gate\n"
	"    legal_basis: test\n"
	"    classes: [lane]\n"
	"    operations: [verify, compare, identify, enrol, read, delete, analyse, extract]\n"
	"    pictures: files\n"
	"    identify_for: admission\n"
	"    galleries: [people, others]\n"
	"    target_fmr: 0.001\n"
	"    target_fpir: 0.1\n"
	"    gallery_size: 100\n"
	"    max_candidates: 5\n"
	"    raw_scores: true\n"
	"    priority: lane\n"
	"  - name: coarse\n"
	"    legal_basis: test\n"
	"    classes: [lane]\n"
	"    operations: [verify, compare]\n"
	"    pictures: files\n"
	"    galleries: [people]\n"
	"    target_fmr: 0.001\n"
	"    max_references: 1\n"
	"    priority: lane\n"
	"  - name: limited\n"
	"    legal_basis: test\n"
	"    classes: [lane]\n"
	"    operations: [verify, compare, identify, identify_stored]\n"
	"    pictures: files\n"
	"    identify_for: admission\n"
	"    galleries: [people]\n"
	"    target_fmr: 0.001\n"
	"    target_fpir: 0.1\n"
	"    gallery_size: 100\n"
	"    max_candidates: 5\n"
	"    attempts: {limit: 5, window: 1h, at: each_endpoint}\n"
	"    priority: lane\n"
	"  - name: attended\n"
	"    legal_basis: test\n"
	"    classes: [lane]\n"
	"    operations: [verify, compare]\n"
	"    pictures: files\n"
	"    galleries: [people]\n"
	"    target_fmr: 0.0001\n"
	"    refer_fmr: 0.01\n"
	"    attempts: {limit: 5, window: 1h, operations: [verify]}\n"
	"    raw_scores: true\n"
	"    priority: lane\n"
	"  - name: counted\n"
	"    legal_basis: test\n"
	"    classes: [lane]\n"
	"    operations: [verify]\n"
	"    pictures: files\n"
	"    galleries: [people]\n"
	"    target_fmr: 0.001\n"
	"    count_groups: true\n"
	"    priority: lane\n"
	"  - name: visit\n"
	"    legal_basis: test\n"
	"    classes: [lane]\n"
	"    operations: [enrol, update]\n"
	"    pictures: files\n"
	"    galleries: [people]\n"
	"    retention: 1h\n"
	"    priority: lane\n"
	"  - name: branch\n"
	"    legal_basis: test\n"
	"    classes: [admin]\n"
	"    operations: [admin]\n"
	"    galleries: [people]\n"
	"    priority: bulk\n"
	"  - name: register\n"
	"    legal_basis: test\n"
	"    classes: [admin]\n"
	"    operations: [enrol, update, delete, read, list, image, template,\n"
	"                 identify_stored, duplicates, hold]\n"
	"    pictures: files\n"
	"    galleries: [people, others]\n"
	"    target_fpir: 0.1\n"
	"    gallery_size: 100\n"
	"    max_candidates: 5\n"
	"    keep_image: true\n"
	"    faces_differ: store\n"
	"    priority: bulk\n"
	"  - name: clerk\n"
	"    legal_basis: test\n"
	"    classes: [admin]\n"
	"    operations: [update]\n"
	"    pictures: files\n"
	"    galleries: [people, others]\n"
	"    priority: bulk\n"
	"  - name: measuring\n"
	"    legal_basis: test\n"
	"    classes: [admin]\n"
	"    operations: [calibrate]\n"
	"    galleries: [people, others]\n"
	"    priority: bulk\n"
	"  - name: strict\n"
	"    legal_basis: test\n"
	"    classes: [lane]\n"
	"    operations: [identify]\n"
	"    pictures: files\n"
	"    identify_for: duplicates\n"
	"    galleries: [people, others]\n"
	"    target_fpir: 0.05\n"
	"    gallery_size: 8000000\n"
	"    calibration: gallery\n"
	"    max_candidates: 5\n"
	"    raw_scores: true\n"
	"    priority: lane\n"
	"  - name: stricter\n"
	"    legal_basis: test\n"
	"    classes: [lane]\n"
	"    operations: [identify]\n"
	"    pictures: files\n"
	"    identify_for: duplicates\n"
	"    galleries: [people]\n"
	"    target_fpir: 0.001\n"
	"    gallery_size: 8000000\n"
	"    calibration: gallery\n"
	"    max_candidates: 5\n"
	"    priority: lane\n"
	"  - name: strictest\n"
	"    legal_basis: test\n"
	"    classes: [lane]\n"
	"    operations: [identify]\n"
	"    pictures: files\n"
	"    identify_for: duplicates\n"
	"    galleries: [people]\n"
	"    target_fpir: 0.001\n"
	"    gallery_size: 8000000\n"
	"    calibration: extrapolated\n"
	"    max_candidates: 5\n"
	"    raw_scores: true\n"
	"    priority: lane\n"
	"  - name: office\n"
	"    legal_basis: test\n"
	"    classes: [admin]\n"
	"    operations: [admin, audit, read, report]\n"
	"    galleries: [\"*\"]\n"
	"    priority: bulk\n";

static void loopback_path(const struct loopback *l, const char *name, char out[128])
{
	snprintf(out, 128, "%s/%s", l->dir, name);
}

static void loopback_policy_write(const struct loopback *l)
{
	char path[128];

	loopback_path(l, "policy.yaml", path);
	assert_int_equal(file_write_new(path, loopback_policy, strlen(loopback_policy), 0600), 0);
}

static struct policy *loopback_policy_open(const struct loopback *l)
{
	char path[128], message[POLICY_MESSAGE_LEN] = "";
	struct policy *policy;

	loopback_path(l, "policy.yaml", path);
	if (policy_open(path, l->pack, &policy, message))
		fail_msg("%s", message);
	return policy;
}

static void loopback_store_open(struct loopback *l)
{
	static const struct writer_options writer = {
		.capacity = 64,
		.max_group = 16,
		.changes = {.age_ms = INT64_MAX, .entries = 1000000}};
	char path[128], message[256] = "";

	loopback_path(l, "store", path);
	if (db_open(path, &(struct db_options){UINT64_C(1) << 30, DB_SCRUB}, &l->db, message))
		fail_msg("%s", message);
	assert_int_equal(gallery_store_open(l->db, l->keys, l->pack, &l->store), 0);
	assert_int_equal(writer_open(l->db, l->store, l->keys, &writer, &l->writer), 0);
}

static void loopback_service_open(struct loopback *l, size_t queue)
{
	const struct faceworker_options worker = {.program = BUILD_DIR "/biomatch-face",
						  .pack_dir = "build/packs/faceplugin-0.0.1",
						  .start_ms = 300000,
						  .run_ms = 60000,
						  .max_memory = UINT64_C(4) << 30};
	struct service_options options = {
		.db = l->db,
		.store = l->store,
		.writer = l->writer,
		.keys = l->keys,
		.pack = l->pack,
		.policy = loopback_policy_open(l),
		.metrics = l->metrics,
		.worker = worker,
		.face_threads = 1,
		.staged = l->staged,
		.staged_worker = worker,
		.staged_threads = 1,
		.read_threads = 1,
		.scan_threads = 1,
		.queue = queue,
		.wait_ms = 600000,
		.checkpoint_ms = 600000,
		.reflection = true,
		.version = bm_version,
	};

	assert_int_equal(service_open(&options, &l->service), 0);
}

/* Ticks once in a wait for background work, and then leaves the processor to that work. */
static inline void loopback_tick(struct loopback *l)
{
	service_tick(l->service);
	poll(NULL, 0, 10);
}

static int loopback_setup(void **state)
{
	struct loopback *l = calloc(1, sizeof(*l));
	char path[128], message[PACK_MESSAGE_LEN] = "";
	uint8_t key[KEYS_MASTER_LEN];

	log_set_level(LOG_LEVEL_ERROR);
	assert_non_null(l);
	assert_int_equal(tempdir_make(TEMPDIR_MEMORY, l->dir), 0);
	memset(key, 7, sizeof(key));
	loopback_path(l, "store.key", path);
	assert_int_equal(file_write_new(path, key, sizeof(key), 0600), 0);
	assert_int_equal(keys_open(path, &l->keys), 0);
	assert_int_equal(keys_open_signing(l->keys, path), 0);
	loopback_path(l, "store", path);
	assert_int_equal(mkdir(path, 0700), 0);
	if (pack_open("build/packs/faceplugin-0.0.1", false, &l->pack, message))
		fail_msg("%s", message);
	l->pack->n_crowds = l->pack->n_axes = 0; /* scores are cosines */
	loopback_policy_write(l);
	loopback_store_open(l);
	assert_int_equal(metrics_open(&l->metrics), 0);
	loopback_service_open(l, 64);
	*state = l;
	return 0;
}

static int loopback_teardown(void **state)
{
	struct loopback *l = *state;

	service_close(l->service);
	metrics_close(l->metrics);
	writer_close(l->writer);
	gallery_store_close(l->store);
	db_close(l->db);
	pack_close(l->pack);
	keys_close(l->keys);
	assert_int_equal(tempdir_remove(l->dir), 0);
	free(l);
	return 0;
}

/* An entry of the log, in the arena. */
static inline const Biomatch__V1__AuditEntry *loopback_entry(struct loopback *l, uint64_t sequence,
							     struct arena *arena)
{
	ProtobufCMessage *entry;
	struct bytes packed;
	struct db_txn txn;

	assert_int_equal(db_begin_read(l->db, &txn), 0);
	assert_true(audit_get(&txn, sequence, &packed));
	assert_int_equal(wire_unpack(&biomatch__v1__audit_entry__descriptor, arena, packed, &entry),
			 0);
	db_abort(&txn);
	return (const void *)entry;
}

static void exchange_send(void *ctx, uint8_t *data, size_t len)
{
	struct exchange *x = ctx;

	pthread_mutex_lock(&x->lock);
	free(x->data);
	x->data = data;
	x->len = len;
	x->messages++;
	pthread_cond_broadcast(&x->changed);
	pthread_mutex_unlock(&x->lock);
}

static void exchange_finish(void *ctx, enum grpc_status status, const char *text,
			    struct bytes details)
{
	struct exchange *x = ctx;
	struct wire_told told = {0};

	pthread_mutex_lock(&x->lock);
	assert_false(x->finished);
	x->finished = true;
	x->status = status;
	snprintf(x->text, sizeof(x->text), "%s", text ? text : "");
	if (details.len) {
		assert_int_equal(wire_unpack_error(details, &x->arena, &told), 0);
		assert_string_equal(told.message, x->text);
		x->reason = told.reason;
		x->field = told.field;
	}
	pthread_cond_broadcast(&x->changed);
	pthread_mutex_unlock(&x->lock);
}

static bool exchange_cancelled(void *ctx)
{
	struct exchange *x = ctx;
	bool gone;

	pthread_mutex_lock(&x->lock);
	gone = x->gone;
	pthread_mutex_unlock(&x->lock);
	return gone;
}

static void exchange_open(struct loopback *l, struct exchange *x, const char *path,
			  const char *peer, int64_t deadline_ns)
{
	struct service_peer from = {.uri = peer, .traceparent = "", .deadline_ns = deadline_ns};
	struct service_sink sink = {x, exchange_send, exchange_finish, exchange_cancelled};

	memset(x, 0, sizeof(*x));
	pthread_mutex_init(&x->lock, NULL);
	pthread_cond_init(&x->changed, NULL);
	arena_init(&x->arena, 8 << 20);
	x->reason = x->field = "";
	if (service_call_open(l->service, path, &from, &sink, &x->call))
		x->call = NULL;
}

static void exchange_message(struct exchange *x, const ProtobufCMessage *message)
{
	uint8_t *data;
	size_t len;

	assert_int_equal(wire_pack(message, &data, &len), 0);
	service_call_message(x->call, data, len);
}

static void exchange_wait_finished(struct exchange *x)
{
	pthread_mutex_lock(&x->lock);
	while (!x->finished)
		pthread_cond_wait(&x->changed, &x->lock);
	pthread_mutex_unlock(&x->lock);
}

/* Until so many messages have come, or the end. */
static inline void exchange_wait_messages(struct exchange *x, unsigned n)
{
	pthread_mutex_lock(&x->lock);
	while (x->messages < n && !x->finished)
		pthread_cond_wait(&x->changed, &x->lock);
	pthread_mutex_unlock(&x->lock);
}

static void exchange_close(struct exchange *x)
{
	service_call_release(x->call);
	free(x->data);
	arena_deinit(&x->arena);
	pthread_cond_destroy(&x->changed);
	pthread_mutex_destroy(&x->lock);
}

/* A unary call from a lane; the reply is unpacked into the exchange's arena. */
static void *exchange_call(struct loopback *l, struct exchange *x, const char *path,
			   const char *peer, const ProtobufCMessage *request,
			   const ProtobufCMessageDescriptor *reply_type)
{
	ProtobufCMessage *reply = NULL;

	exchange_open(l, x, path, peer, CLOCK_FOREVER);
	assert_non_null(x->call);
	exchange_message(x, request);
	service_call_half_close(x->call);
	exchange_wait_finished(x);
	if (x->status == GRPC_OK)
		assert_int_equal(
			wire_unpack(reply_type, &x->arena, (struct bytes){x->data, x->len}, &reply),
			0);
	return reply;
}

static inline void expect_refusal(struct loopback *l, const char *path,
				  const ProtobufCMessage *request, const char *peer,
				  const char *reason, const char *field)
{
	struct exchange x = {0};

	exchange_call(l, &x, path, peer, request, NULL);
	if (strcmp(x.reason, reason) || strcmp(x.field, field))
		fail_msg("%s: %s of \"%s\", expected %s of \"%s\"", path, x.reason, x.field, reason,
			 field);
	assert_int_not_equal(x.status, GRPC_OK);
	exchange_close(&x);
}

#define LOOPBACK_TEST(f) cmocka_unit_test_setup_teardown(f, loopback_setup, loopback_teardown)

#endif
