#include "follow.h"

#include <poll.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "biomatch/client.h"
#include "feeder.h"
#include "service/agreement/agreement.h"
#include "store/gallery/gallery.h"

/* A message of changes, unpacked. */
#define FOLLOW_MEMORY ((size_t)16 << 20)
/* The changes that are written at once; a message has a thousand. */
#define FOLLOW_CHANGES 12288
#define FOLLOW_BYTES   ((size_t)32 << 20)
/* Long enough for a handshake. */
#define FOLLOW_CONNECT_MS 3000
/* The leader sends something twice a second; without, it counts as lost. */
#define FOLLOW_IDLE_MS 10000
/* Between two attempts; each failure doubles it. */
#define FOLLOW_RETRY_MIN_MS 100
#define FOLLOW_RETRY_MAX_MS 5000
/* The same where the leader refuses, which leaves an entry in its audit log. */
#define FOLLOW_REFUSED_MS 60000
/* From one call to the old leader to the next, until it knows; and from then on. */
#define FOLLOW_FENCE_MS  2000
#define FOLLOW_FENCED_MS 600000
/* What lasts is logged again. */
#define FOLLOW_LOG_NS (60 * CLOCK_NS_PER_SEC)

/* Why a stream ended. */
struct follow_end {
	bool is_refused; /* by the leader */
	char reason[64];
	char message[BIOMATCH_MESSAGE_MAX];
};

struct follow {
	struct service *service;
	pthread_t thread;
	int wake_fd; /* ends whatever the thread waits for */
	atomic_bool closing, connected;
	_Atomic uint64_t lag;

	/* The thread's own. */
	struct arena arena;
	struct arena held; /* of the changes that wait to be written */
	struct changes_entry entries[FOLLOW_CHANGES];
	size_t n;
	struct follow_end end; /* the last that was logged */
	int64_t logged_ns;
};

/* A job of the writer: all changes that are held. */
struct follow_batch {
	struct writer_job job;
	const struct follow *follow;
	sem_t done;
	int error;
};

static int follow_apply(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	const struct follow *follow = ((const struct follow_batch *)(const void *)job)->follow;

	(void)store;
	return writer_follow(follow->service->options.writer, txn, follow->entries, follow->n);
}

static void follow_done(struct writer_job *job, int error)
{
	struct follow_batch *batch = (void *)job;

	batch->error = error;
	sem_post(&batch->done);
}

/* Waits until the changes are on disk; meanwhile the leader sends no more. */
static int follow_write(struct follow *follow)
{
	struct follow_batch batch = {
		.job = {.apply = follow_apply, .done = follow_done, .deadline_ns = CLOCK_FOREVER},
		.follow = follow,
	};
	int error;

	if (!follow->n)
		return 0;
	sem_init(&batch.done, 0, 0);
	error = writer_submit(follow->service->options.writer, &batch.job);
	while (!error && sem_wait(&batch.done))
		;
	sem_destroy(&batch.done);
	arena_reset(&follow->held);
	follow->n = 0;
	return error ? error : batch.error;
}

static int follow_copy(struct arena *arena, ProtobufCBinaryData from, struct bytes *out)
{
	const char *copy = arena_strndup(arena, (const char *)from.data, from.len);

	*out = (struct bytes){(const uint8_t *)copy, from.len};
	return copy ? 0 : BM_ENOMEM;
}

static int follow_hold_change(struct follow *follow, const Biomatch__V1__Change *from)
{
	struct changes_entry *entry = &follow->entries[follow->n];
	int error = place_from_wire(from->place, &entry->place);
	ProtobufCBinaryData proof = from->proof;
	uint8_t made[CHANGES_PROOF_LEN];

	if (error || !from->time || wire_time_ms(from->time, &entry->time_ms))
		return BM_EPROTO;
	/* Earlier versions send no proof that a change was erased. */
	if (!from->sealed.len && !proof.len) {
		error = changes_proof(follow->service->options.keys, entry, made);
		proof = (ProtobufCBinaryData){sizeof(made), made};
	}
	if (!error)
		error = follow_copy(&follow->held, from->sealed, &entry->sealed);
	if (!error)
		error = follow_copy(&follow->held, proof, &entry->proof);
	follow->n += !error;
	return error;
}

/* While this standby is too old to answer, it writes many changes at once. */
static bool follow_holds_on(const struct follow *follow, uint64_t head)
{
	return writer_may_read(follow->service->options.writer) && follow->n &&
	       follow->entries[follow->n - 1].place.sequence < head &&
	       follow->n <= FOLLOW_CHANGES / 2 && follow->held.used < FOLLOW_BYTES;
}

static int follow_take(void *ctx, const ProtobufCMessage *message)
{
	const Biomatch__V1__StreamChangesResponse *from = (const void *)message;
	struct follow *follow = ctx;
	struct writer *writer = follow->service->options.writer;
	uint64_t here;
	int error = 0;

	/* It was promoted meanwhile. */
	if (writer_role(writer) != WRITER_FOLLOWS)
		return BM_ECANCELLED;
	if (!from->head || from->n_changes > FOLLOW_CHANGES - follow->n)
		return BM_EPROTO;
	for (size_t i = 0; !error && i < from->n_changes; i++)
		error = follow_hold_change(follow, from->changes[i]);
	if (!error && !follow_holds_on(follow, from->head->sequence))
		error = follow_write(follow);
	if (error)
		return error;
	agreement_compare(follow->service, from->head->sequence, from->tally);
	here = writer_position(writer);
	atomic_store(&follow->lag, from->head->sequence > here ? from->head->sequence - here : 0);
	if (here >= from->head->sequence)
		writer_set_fresh(writer);
	if (!atomic_exchange(&follow->connected, true))
		log_notice("standby_connected", "leader=%s",
			   follow->service->options.leader.target);
	return 0;
}

static void follow_say(struct follow_end *end, const char *reason, const char *message)
{
	snprintf(end->reason, sizeof(end->reason), "%s", reason);
	snprintf(end->message, sizeof(end->message), "%s", message);
}

static void follow_ask(struct follow *follow, struct biomatch_client *client,
		       const struct changes_place *here, struct follow_end *end)
{
	const struct biomatch_stream stream = {.take = follow_take,
					       .ctx = follow,
					       .idle_ms = FOLLOW_IDLE_MS,
					       .wake_fd = follow->wake_fd};
	Biomatch__V1__StreamChangesRequest request = BIOMATCH__V1__STREAM_CHANGES_REQUEST__INIT;
	Biomatch__V1__ChangePlace after;
	struct biomatch_status status = {0};
	int error;

	place_to_wire(here, &after);
	request.purpose = (char *)(uintptr_t)follow->service->options.leader.purpose;
	request.after = &after;
	error = biomatch_client_stream(client, stream_changes_rpc.path, &request.base,
				       &biomatch__v1__stream_changes_response__descriptor, &stream,
				       &follow->arena, &status);
	end->is_refused = !error && status.code != GRPC_UNAVAILABLE;
	if (error)
		follow_say(end, bm_error_reason(error), biomatch_client_error(client));
	else if (status.code == GRPC_UNIMPLEMENTED)
		follow_say(end, bm_error_reason(BM_EUNIMPL),
			   "the leader's version cannot be followed; update it");
	else
		follow_say(end, *status.reason ? status.reason : bm_error_reason(BM_ENET),
			   status.message);
}

static int follow_place(const struct follow *follow, struct changes_place *out)
{
	struct db_txn txn;
	int error = db_begin_read(follow->service->options.db, &txn);

	if (error)
		return error;
	error = changes_head(&txn, out);
	db_abort(&txn);
	return error;
}

/*
 * One stream, from where this log ends until something ends it. The certificate is read again each
 * time, so a renewed one is used.
 */
static void follow_once(struct follow *follow, struct follow_end *end)
{
	const struct service_leader *leader = &follow->service->options.leader;
	const struct biomatch_options options = {.target = leader->target,
						 .certificate = leader->certificate,
						 .private_key = leader->private_key,
						 .ca = leader->ca,
						 .server_name = leader->server_name,
						 .connect_ms = FOLLOW_CONNECT_MS};
	struct biomatch_client *client;
	struct changes_place here;
	int error = follow_place(follow, &here);

	follow_say(end, bm_error_reason(error), bm_error_text(error));
	if (error)
		return;
	error = biomatch_client_open(&options, &client, end->message);
	if (error) {
		snprintf(end->reason, sizeof(end->reason), "%s", bm_error_reason(error));
		return;
	}
	follow_ask(follow, client, &here, end);
	biomatch_client_close(client);
	/* What the leader could still send is not lost with it. */
	error = writer_role(follow->service->options.writer) == WRITER_FOLLOWS
			? follow_write(follow)
			: 0;
	if (error)
		follow_say(end, bm_error_reason(error), bm_error_text(error));
	arena_reset(&follow->arena);
}

static void follow_log(struct follow *follow, const struct follow_end *end, bool was_connected)
{
	int64_t now = clock_monotonic_ns();

	if (!was_connected && !strcmp(end->reason, follow->end.reason) &&
	    now - follow->logged_ns < FOLLOW_LOG_NS)
		return;
	follow->end = *end;
	follow->logged_ns = now;
	log_error("standby_disconnected", "leader=%s reason=%s message=%s",
		  follow->service->options.leader.target, end->reason, end->message);
}

/* Up to so long, and not at the same moment as other standbys; ends early with the role. */
static void follow_wait(const struct follow *follow, uint32_t ms)
{
	const struct writer *writer = follow->service->options.writer;
	enum writer_role role = writer_role(writer);
	struct pollfd wake = {.fd = follow->wake_fd, .events = POLLIN};
	uint32_t random = 0;
	int64_t end;

	/* Without chance the pause is the longest. */
	if (getrandom(&random, sizeof(random), 0) < 0)
		random = 0;
	end = clock_monotonic_ns() + (ms - random % (ms / 2)) * CLOCK_NS_PER_MS;
	while (!atomic_load(&follow->closing) && writer_role(writer) == role) {
		int64_t left_ms = (end - clock_monotonic_ns()) / CLOCK_NS_PER_MS;

		if (left_ms <= 0)
			break;
		(void)poll(&wake, 1, left_ms < 1000 ? (int)left_ms : 1000);
	}
}

/* One that was promoted asks for the same: its epoch ends that of the old leader. */
static uint32_t follow_pause(const struct follow *follow, const struct follow_end *end,
			     bool was_connected, uint32_t before)
{
	uint32_t most = end->is_refused ? FOLLOW_REFUSED_MS : FOLLOW_RETRY_MAX_MS;

	if (writer_role(follow->service->options.writer) != WRITER_FOLLOWS)
		return strcmp(end->reason, bm_error_reason(BM_ESUPERSEDED)) &&
				       strcmp(end->reason, bm_error_reason(BM_ECANCELLED))
			       ? FOLLOW_FENCE_MS
			       : FOLLOW_FENCED_MS;
	if (was_connected)
		return FOLLOW_RETRY_MIN_MS;
	return before * 2 < most ? before * 2 : most;
}

static void *follow_run(void *arg)
{
	struct follow *follow = arg;
	uint32_t pause = FOLLOW_RETRY_MIN_MS;

	pthread_setname_np(pthread_self(), "standby");
	while (!atomic_load(&follow->closing)) {
		struct follow_end end = {0};
		bool was_connected;

		follow_once(follow, &end);
		was_connected = atomic_exchange(&follow->connected, false);
		if (atomic_load(&follow->closing))
			break;
		if (writer_role(follow->service->options.writer) == WRITER_FOLLOWS)
			follow_log(follow, &end, was_connected);
		pause = follow_pause(follow, &end, was_connected, pause);
		follow_wait(follow, pause);
	}
	return NULL;
}

int follow_open(struct service *service, struct follow **out)
{
	struct follow *follow;

	*out = NULL;
	if (!service->options.leader.target)
		return 0;
	follow = calloc(1, sizeof(*follow));
	if (!follow)
		return BM_ENOMEM;
	follow->service = service;
	follow->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	arena_init(&follow->arena, FOLLOW_MEMORY);
	arena_init(&follow->held, 0);
	if (follow->wake_fd < 0 || pthread_create(&follow->thread, NULL, follow_run, follow)) {
		if (follow->wake_fd >= 0)
			close(follow->wake_fd);
		free(follow);
		return BM_ENOMEM;
	}
	*out = follow;
	return 0;
}

void follow_close(struct follow *follow)
{
	if (!follow)
		return;
	atomic_store(&follow->closing, true);
	/* A counter at its limit can be read all the same. */
	if (eventfd_write(follow->wake_fd, 1))
		log_warning("standby_not_woken", NULL);
	pthread_join(follow->thread, NULL);
	arena_deinit(&follow->arena);
	arena_deinit(&follow->held);
	close(follow->wake_fd);
	free(follow);
}

bool follow_connected(const struct follow *follow)
{
	return follow && atomic_load(&follow->connected);
}

uint64_t follow_lag(const struct follow *follow)
{
	return follow ? atomic_load(&follow->lag) : 0;
}
