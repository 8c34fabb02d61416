/*
 * The Backup RPC. A thread of its own checks a snapshot of the store, and sends it as fast as the
 * client reads; nothing else waits for it.
 *
 * The snapshot keeps a copy of every page that changes meanwhile. So there is one backup at a time,
 * and it ends if the client is too slow or the store runs short of room.
 */
#include "backup.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/priority.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "service/core/ending.h"
#include "store/backup/backup.h"
#include "store/db/db.h"
#include "store/db/watch.h"
#include "store/fsck/fsck.h"
#include "store/gallery/gallery.h"
#include "store/keys/envelope.h"

/* The most bytes in a message. Gates on the same network thread wait while it is encrypted. */
#define BACKUP_MESSAGE ((size_t)256 << 10)
/* The longest that a client may take for one. */
#define BACKUP_PATIENCE_NS (10 * CLOCK_NS_PER_SEC)
#define BACKUP_KEY_MAX     1024
/* Clients give a silent stream up, so they get an empty message this often during the check. */
#define BACKUP_SILENCE_NS (10 * CLOCK_NS_PER_SEC)
#define BACKUP_FAULTS_MAX 1000

struct backup {
	struct service *service;
	pthread_t thread;
	pthread_mutex_t lock; /* what follows, up to the thread's own */
	pthread_cond_t changed;
	struct service_call *call; /* whose backup is made; NULL for none */
	bool received;             /* the client has all that was sent */
	bool cancelled, draining, closing;

	/* The thread's own. */
	bool had_room;
	int64_t sent_ns;
	size_t len;
	uint8_t message[BACKUP_MESSAGE];
};

/* Under the lock: 0 while the client may have more. */
static int backup_stopped(const struct backup *backup)
{
	if (backup->cancelled)
		return BM_ECANCELLED;
	return backup->draining ? BM_EDRAIN : 0;
}

static int backup_wait_received(struct backup *backup)
{
	int64_t end = clock_monotonic_ns() + BACKUP_PATIENCE_NS;
	struct timespec until = {end / CLOCK_NS_PER_SEC, end % CLOCK_NS_PER_SEC};
	int error;

	pthread_mutex_lock(&backup->lock);
	while (!(error = backup_stopped(backup)) && !backup->received) {
		if (pthread_cond_clockwait(&backup->changed, &backup->lock, CLOCK_MONOTONIC,
					   &until))
			break;
	}
	if (!error && !backup->received)
		error = call_fail(backup->call, BM_EBUSY, NULL, "the backup is read too slowly");
	pthread_mutex_unlock(&backup->lock);
	return error;
}

static bool backup_has_room(const struct backup *backup)
{
	struct db_room room;

	db_room(backup->service->options.db, &room);
	return db_room_grows(&room);
}

static int backup_send(struct backup *backup)
{
	Biomatch__V1__BackupResponse out = BIOMATCH__V1__BACKUP_RESPONSE__INIT;
	int error;

	out.data = (ProtobufCBinaryData){backup->len, backup->message};
	pthread_mutex_lock(&backup->lock);
	backup->received = false;
	pthread_mutex_unlock(&backup->lock);
	error = call_send(backup->call, &out.base);
	if (error)
		return error;
	backup->sent_ns = clock_monotonic_ns();
	backup->len = 0;
	if (backup->had_room && !backup_has_room(backup))
		return call_fail(backup->call, BM_EBUSY, NULL,
				 "the store runs short of room while it is copied");
	return backup_wait_received(backup);
}

/* Takes what is sealed. */
static int backup_take(void *ctx, const void *data, size_t len)
{
	struct backup *backup = ctx;
	int error = backup->len + len > BACKUP_MESSAGE ? backup_send(backup) : 0;

	if (error)
		return error;
	memcpy(backup->message + backup->len, data, len);
	backup->len += len;
	return 0;
}

static int backup_watch_check(void *ctx)
{
	struct backup *backup = ctx;
	int error;

	pthread_mutex_lock(&backup->lock);
	error = backup_stopped(backup);
	pthread_mutex_unlock(&backup->lock);
	if (error || clock_monotonic_ns() - backup->sent_ns < BACKUP_SILENCE_NS)
		return error;
	return backup_send(backup);
}

static Biomatch__V1__BackupResponse *backup_last_response(struct service_call *call)
{
	return WIRE_AS_MUTABLE(BackupResponse, call->outcome.response);
}

/* A fault that finds no room in the list is still counted. */
static void backup_list_fault(void *ctx, const char *line)
{
	struct service_call *call = ctx;
	Biomatch__V1__BackupResponse *out = backup_last_response(call);

	if (!out->faults)
		out->faults = call_alloc(call, BACKUP_FAULTS_MAX * sizeof(*out->faults));
	if (!out->faults || out->n_faults == BACKUP_FAULTS_MAX)
		return;
	out->faults[out->n_faults] = arena_strndup(&call->arena, line, strlen(line));
	out->n_faults += out->faults[out->n_faults] != NULL;
}

static int backup_find_faults(struct backup *backup, struct db *snapshot, struct fsck *fsck)
{
	const struct service_options *options = &backup->service->options;
	struct gallery_store *store;
	int error = gallery_store_open(snapshot, options->keys, options->pack, &store);

	if (error)
		return error;
	gallery_store_set_staged(store, options->staged);
	db_watch(snapshot, backup_watch_check, backup);
	error = fsck_store(store, options->keys, fsck);
	db_watch(snapshot, NULL, NULL);
	gallery_store_close(store);
	return error;
}

/* This is the check that a restore will make. */
static int backup_check(struct backup *backup, struct db *snapshot, bool salvage)
{
	Biomatch__V1__BackupResponse *out = backup_last_response(backup->call);
	struct fsck fsck = {.report = backup_list_fault, .ctx = backup->call, .is_for_copy = true};
	const int error = backup_find_faults(backup, snapshot, &fsck);

	/* The writer has packed this response with its receipt, and call_end packs it anew. */
	free(backup->call->reply);
	backup->call->reply = NULL;
	backup->call->reply_len = 0;
	out->fault_count = fsck.faults;
	if (!fsck.faults)
		out->n_faults = 0;
	if (error || !fsck.faults || salvage)
		return error;
	return call_failf(
		backup->call, BM_ECORRUPT, NULL,
		"the store has %" PRIu64
		" faults, which biomatchd --fsck lists; --salvage backs it up all the same",
		fsck.faults);
}

/* The last message goes out only once the copy is known to be whole. */
static int backup_make(struct backup *backup)
{
	const Biomatch__V1__BackupRequest *request = CALL_REQUEST(backup->call, Backup);
	const struct bytes pem = {request->recipient_key.data, request->recipient_key.len};
	struct db *live = backup->service->options.db, *snapshot = NULL;
	struct backup_plan plan = {.put = backup_take, .ctx = backup, .salvages = request->salvage};
	const int begun = backup_status_begin(db_path(live));
	struct envelope_key *recipient = NULL;
	int error = envelope_key_parse_public(pem, &recipient);

	backup->len = 0;
	backup->had_room = backup_has_room(backup);
	backup->sent_ns = clock_monotonic_ns();
	plan.recipient = recipient;
	if (!error)
		error = db_snapshot_open(live, &snapshot);
	if (!error)
		error = backup_check(backup, snapshot, request->salvage);
	if (!error)
		error = backup_write(snapshot, &plan);
	db_close(snapshot);
	envelope_key_close(recipient);
	if (!error)
		error = backup_send(backup);
	backup_status_end(db_path(live), begun,
			  !error && !backup_last_response(backup->call)->fault_count);
	return error;
}

static void *backup_run(void *arg)
{
	struct backup *backup = arg;

	pthread_setname_np(pthread_self(), "backup");
	priority_behind();
	pthread_mutex_lock(&backup->lock);
	while (!backup->closing) {
		struct service_call *call = backup->call;
		int error;

		if (!call) {
			pthread_cond_wait(&backup->changed, &backup->lock);
			continue;
		}
		pthread_mutex_unlock(&backup->lock);
		error = backup_make(backup);
		pthread_mutex_lock(&backup->lock);
		/* The transport's thread finds the call no more. */
		backup->call = NULL;
		pthread_mutex_unlock(&backup->lock);
		call_end(call, error);
		pthread_mutex_lock(&backup->lock);
	}
	pthread_mutex_unlock(&backup->lock);
	return NULL;
}

int backup_open(struct service *service, struct backup **out)
{
	struct backup *backup = calloc(1, sizeof(*backup));

	if (!backup)
		return BM_ENOMEM;
	backup->service = service;
	pthread_mutex_init(&backup->lock, NULL);
	pthread_cond_init(&backup->changed, NULL);
	if (pthread_create(&backup->thread, NULL, backup_run, backup)) {
		pthread_cond_destroy(&backup->changed);
		pthread_mutex_destroy(&backup->lock);
		free(backup);
		return BM_ENOMEM;
	}
	*out = backup;
	return 0;
}

/* Sets a flag that the thread looks at. */
static void backup_tell(struct backup *backup, bool *flag)
{
	pthread_mutex_lock(&backup->lock);
	*flag = true;
	pthread_cond_signal(&backup->changed);
	pthread_mutex_unlock(&backup->lock);
}

void backup_drain(struct backup *backup)
{
	backup_tell(backup, &backup->draining);
}

void backup_close(struct backup *backup)
{
	if (!backup)
		return;
	backup_tell(backup, &backup->closing);
	pthread_join(backup->thread, NULL);
	pthread_cond_destroy(&backup->changed);
	pthread_mutex_destroy(&backup->lock);
	free(backup);
}

static int backup_prepare(struct service_call *call)
{
	const Biomatch__V1__BackupRequest *request = CALL_REQUEST(call, Backup);
	const struct bytes key = {request->recipient_key.data, request->recipient_key.len};
	int error = call_allow(call, request->purpose, NULL);
	uint8_t *sealed;
	size_t len;

	if (error)
		return error;
	if (!key.len || key.len > BACKUP_KEY_MAX)
		return call_fail(call, key.len ? BM_EINVAL : BM_EMISSING, "recipient_key", NULL);
	call->request.input = key;
	/* Before the entry says that there was a backup. */
	error = envelope_seal_bytes((struct bytes){0}, key, &sealed, &len);
	if (!error)
		free(sealed);
	return error == BM_EKEY ? call_fail(call, BM_EINVAL, "recipient_key",
					    "it is no X25519 public key in PEM, and no P-256 key")
				: error;
}

/* The last message of a backup that is whole: its receipt. */
static int backup_decide(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__BackupResponse *out =
		call_message(call, &biomatch__v1__backup_response__descriptor);

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	return 0;
}

/* The entry is on disk. */
static int backup_begin(struct service_call *call)
{
	struct backup *backup = call->service->backup;
	int error;

	pthread_mutex_lock(&backup->lock);
	error = backup->draining ? BM_EDRAIN : 0;
	if (!error && backup->call)
		error = call_fail(call, BM_EBUSY, NULL, "another backup is being made");
	/* Whoever leaves from here on finds the call. */
	if (!error && call_given_up(call))
		error = BM_ECANCELLED;
	if (!error) {
		backup->cancelled = false;
		backup->call = call;
		pthread_cond_signal(&backup->changed);
	}
	pthread_mutex_unlock(&backup->lock);
	return error;
}

/* Of a call that is not served any more, nobody wants to know. */
static void backup_note(struct service_call *call, bool *flag)
{
	struct backup *backup = call->service->backup;

	pthread_mutex_lock(&backup->lock);
	if (backup->call == call) {
		*flag = true;
		pthread_cond_signal(&backup->changed);
	}
	pthread_mutex_unlock(&backup->lock);
}

static void backup_received(struct service_call *call)
{
	backup_note(call, &call->service->backup->received);
}

static void backup_cancel(struct service_call *call)
{
	backup_note(call, &call->service->backup->cancelled);
}

const struct rpc backup_rpc = {
	RPC_OF(AdminService, Backup),
	.operation = POLICY_BACKUP,
	.prepare = backup_prepare,
	.decide = backup_decide,
	.audit = true,
	.stream =
		&(const struct rpc_stream){
			.open = backup_begin,
			.sent = backup_received,
			.cancel = backup_cancel,
		},
};
