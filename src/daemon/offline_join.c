/*
 * --join: restores the backup of a running node while it arrives. The backup is sealed to a key
 * that exists only in this process, and is never a file.
 */
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/file.h"
#include "biomatch/client.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "net/wire/typed.h"
#include "offline_node.h"
#include "service/joining.h"
#include "store/sharedlog/probe.h"

#define TRANSFER_CONNECT_MS 10000
/* The node sends a message every ten seconds, also while it checks its store. */
#define TRANSFER_IDLE_MS 60000

struct transfer {
	const struct offline_source *source;
	struct biomatch_client *client;
	struct envelope_key *key;
	char public_key[ENVELOPE_PEM_MAX];
	int pipe[2], wake_fd;

	/* The receiving thread's own, until it has ended. */
	uint64_t bytes;
	int64_t due_ns;
	struct arena arena;
	struct biomatch_status status;
	int error;
};

static int offline_refuse_join(char *message, int error, const char *what, const char *why)
{
	snprintf(message, DAEMON_MESSAGE_LEN, "%.300s: %.600s", what,
		 *why ? why : bm_error_text(error));
	return error;
}

static int offline_probe_log(struct sharedlog *log, const struct offline_store *offline,
			     const struct conf *conf)
{
	const char *why;
	int error = sharedlog_probe(log, offline_log_deadline(conf), &why);

	if (!error) {
		error = service_check_store_keys(log, offline->keys, offline_log_deadline(conf));
		if (error == BM_EKEY)
			why = "another node has a newer store key; copy store.key from there";
	}
	return error ? offline_refuse_join(offline->message, error == BM_ELOG ? BM_ENET : error,
					   "store.postgresql", why)
		     : 0;
}

static int offline_check_cluster(const struct offline_store *offline, const struct conf *conf)
{
	const struct sharedlog_options options = {.conninfo = conf->store.postgresql.conninfo,
						  .node = conf->store.postgresql.node,
						  .keys = offline->keys,
						  .dated_key = conf->store.postgresql.dated_key};
	struct sharedlog *log = NULL;
	int error = sharedlog_open(&options, &log);

	/* Unlike the daemon, this command can read root's files. access() ignores that right. */
	if (error == BM_EKEY || (options.dated_key && access(options.dated_key, R_OK)))
		error = offline_refuse_join(
			offline->message, BM_EKEY, options.dated_key,
			"holds no dated key that this daemon alone may read; copy "
			"the file from a running node, for the store's owner and with the mode "
			"600");
	error = error ?: offline_probe_log(log, offline, conf);
	sharedlog_close(log);
	return error;
}

/* The copy may take hours, so this finds beforehand what would make it useless. */
static int offline_check_machine(const struct conf *conf, char *message)
{
	struct offline_store offline = {.message = message};
	int error;

	if (!offline_shares_log(conf))
		return offline_refuse_join(message, BM_ECONF, "store.log",
					   "--join needs the value postgresql; copy the section "
					   "store from a running node, and change the node's name");
	error = offline_check_vacant(conf, message) ?: offline_open_inputs(&offline, conf);
	error = error ?: offline_check_cluster(&offline, conf);
	offline_close_store(&offline);
	return error;
}

static void transfer_print_progress(struct transfer *transfer, const char *next)
{
	if (transfer->bytes)
		fprintf(stderr, "copied %.1f MB%s\n", (double)transfer->bytes / 1e6, next);
	else
		fprintf(stderr, "waiting for %s to check its store\n", transfer->source->target);
	transfer->due_ns = clock_monotonic_ns() + OFFLINE_PROGRESS_NS;
}

/* If the restore has closed the pipe, it reports its own error. */
static int transfer_take(void *ctx, const ProtobufCMessage *message)
{
	const Biomatch__V1__BackupResponse *part = WIRE_AS(BackupResponse, message);
	struct transfer *transfer = ctx;

	if (file_write_full(transfer->pipe[1], part->data.data, part->data.len))
		return BM_ECANCELLED;
	transfer->bytes += part->data.len;
	if (part->receipt || clock_monotonic_ns() >= transfer->due_ns)
		transfer_print_progress(transfer,
					part->receipt ? " in all; checking the copy" : "");
	return 0;
}

static void *transfer_receive(void *arg)
{
	struct transfer *transfer = arg;
	Biomatch__V1__BackupRequest request = BIOMATCH__V1__BACKUP_REQUEST__INIT;
	const struct biomatch_stream stream = {.take = transfer_take,
					       .ctx = transfer,
					       .idle_ms = TRANSFER_IDLE_MS,
					       .wake_fd = transfer->wake_fd};

	request.purpose = (char *)(uintptr_t)(transfer->source->purpose ?: "");
	request.recipient_key = (ProtobufCBinaryData){strlen(transfer->public_key),
						      (uint8_t *)transfer->public_key};
	transfer_print_progress(transfer, "");
	transfer->error =
		biomatch_client_stream(transfer->client, WIRE_CALL(AdminService, Backup, &request),
				       &stream, &transfer->arena, &transfer->status);
	close(transfer->pipe[1]);
	return NULL;
}

/* After a failed call, the restore has only seen a backup that ends too early. */
static int transfer_explain(const struct transfer *transfer, int error, char *message)
{
	const enum grpc_status code = transfer->error ? GRPC_UNAVAILABLE : transfer->status.code;
	const bool is_denied = code == GRPC_PERMISSION_DENIED || code == GRPC_INVALID_ARGUMENT;

	if (transfer->error == BM_ECANCELLED || code == GRPC_OK)
		return error;
	snprintf(message, DAEMON_MESSAGE_LEN, "%.300s: %.600s; %s", transfer->source->target,
		 transfer->error ? biomatch_client_error(transfer->client)
				 : transfer->status.message,
		 is_denied ? "--cert and --purpose have to allow the operation backup"
			   : "no store was made, so try again, or name another node");
	return is_denied || transfer->error == BM_ETLS ? BM_ECONF : BM_ENET;
}

static int transfer_restore(struct transfer *transfer, const struct conf *conf, char *message)
{
	pthread_t thread;
	int error;

	if (transfer->wake_fd < 0 || pipe2(transfer->pipe, O_CLOEXEC))
		return BM_ENOMEM;
	if (pthread_create(&thread, NULL, transfer_receive, transfer)) {
		close(transfer->pipe[0]);
		close(transfer->pipe[1]);
		return BM_ENOMEM;
	}
	error = offline_restore_stream(conf, transfer->pipe[0], transfer->key, message);
	close(transfer->pipe[0]);
	/* The first write to an eventfd cannot fail. */
	(void)eventfd_write(transfer->wake_fd, 1);
	pthread_join(thread, NULL);
	return error ? transfer_explain(transfer, error, message) : 0;
}

int offline_join(const struct conf *conf, const struct offline_source *source,
		 char message[DAEMON_MESSAGE_LEN])
{
	const struct biomatch_options options = {.target = source->target,
						 .certificate = source->certificate,
						 .private_key = source->private_key,
						 .ca = source->ca ?: conf->server.client_ca,
						 .connect_ms = TRANSFER_CONNECT_MS};
	struct transfer transfer = {.source = source};
	int error = offline_check_machine(conf, message)
			    ?: biomatch_client_open(&options, &transfer.client, message);

	if (error)
		return error;
	transfer.wake_fd = eventfd(0, EFD_CLOEXEC);
	biomatch_client_set_wake(transfer.client, transfer.wake_fd);
	error = envelope_key_new(&transfer.key, transfer.public_key)
			?: transfer_restore(&transfer, conf, message);
	biomatch_client_close(transfer.client);
	envelope_key_close(transfer.key);
	arena_deinit(&transfer.arena);
	if (transfer.wake_fd >= 0)
		close(transfer.wake_fd);
	if (!error)
		printf("%s can start now: systemctl start biomatchd\n",
		       conf->store.postgresql.node);
	return error;
}
