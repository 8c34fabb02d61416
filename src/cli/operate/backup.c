/* backup: the whole store of a service, sealed. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/disk.h"
#include "base/file.h"
#include "base/unfinished.h"
#include "cli/cli.h"

#define BACKUP_KEY_MAX 1024
/* Longer than the service lets a client wait, or waits for one. */
#define BACKUP_IDLE_MS 60000

struct saving {
	int fd, failed; /* errno of a write */
	uint64_t bytes, faults;
	bool is_whole;
	uint8_t hash[32];
	Biomatch__V1__Receipt receipt;
};

/* Standard output may carry the backup itself. */
static void saving_print_faults(const Biomatch__V1__BackupResponse *last)
{
	for (size_t i = 0; i < last->n_faults; i++)
		fprintf(stderr, "%s\n", last->faults[i]);
	fprintf(stderr,
		"biomatch: backup of a DAMAGED store, for --restore --salvage: %" PRIu64
		" faults\n",
		last->fault_count);
}

static int saving_fail(const struct cli *cli)
{
	if (errno != ENOSPC)
		return cli_fail_file(cli, "write the backup", BM_EIO);
	return cli_fail(cli, EXIT_LOCAL,
			&(struct failure){.message = "cannot write the backup: " DISK_FULL_TEXT});
}

static int saving_take(void *ctx, const ProtobufCMessage *message)
{
	const Biomatch__V1__BackupResponse *part = WIRE_AS(BackupResponse, message);
	struct saving *saving = ctx;
	const Biomatch__V1__Receipt *receipt = part->receipt;

	if (file_write_part(saving->fd, part->data.data, part->data.len)) {
		saving->failed = errno;
		return BM_EIO;
	}
	saving->bytes += part->data.len;
	saving->faults += part->fault_count;
	if (part->fault_count)
		saving_print_faults(part);
	if (receipt && receipt->hash.len == sizeof(saving->hash)) {
		saving->is_whole = true;
		memcpy(saving->hash, receipt->hash.data, sizeof(saving->hash));
		saving->receipt.sequence = receipt->sequence;
		saving->receipt.hash = (ProtobufCBinaryData){sizeof(saving->hash), saving->hash};
	}
	return 0;
}

static int saving_receive(struct cli *cli, const Biomatch__V1__BackupRequest *request,
			  struct saving *saving)
{
	static const struct method method = {WIRE_RPC(AdminService, Backup)};
	const struct biomatch_stream stream = {
		.take = saving_take, .ctx = saving, .idle_ms = BACKUP_IDLE_MS, .wake_fd = -1};
	struct biomatch_status status;
	int error = biomatch_client_stream(cli->client, method.path, &request->base, method.reply,
					   &stream, &cli->arena, &status);

	errno = saving->failed;
	if (saving->failed)
		return saving_fail(cli);
	if (error)
		return cli_fail(cli, EXIT_CONNECTION,
				&(struct failure){.reason = bm_error_reason(error),
						  .message = biomatch_client_error(cli->client),
						  .hint = connection_hint(error)});
	if (status.code != GRPC_OK)
		return cli_fail_status(cli, &method, &status);
	return saving->is_whole ? EXIT_DONE
				: cli_fail(cli, EXIT_SERVICE,
					   &(struct failure){.message = "the backup is not whole"});
}

static int saving_to_file(struct cli *cli, const Biomatch__V1__BackupRequest *request,
			  struct saving *saving, const char *path)
{
	int result;

	unfinished_end_on_signals();
	if (unfinished_open(path, &saving->fd))
		return cli_fail_file(cli, "write the backup", BM_EIO);
	/* The service would count a short backup as good before it learns that the disk is full. */
	result = disk_check_room(saving->fd, 0) ? saving_fail(cli)
						: saving_receive(cli, request, saving);
	if (!result && unfinished_keep(path, saving->fd))
		result = cli_fail_file(cli, "write the backup", BM_EIO);
	if (result)
		unfinished_remove();
	close(saving->fd);
	if (result)
		return result;
	if (cli->options.json)
		return json_tell(json_pack("{s:I,s:I}", "written", (json_int_t)saving->bytes,
					   "fault_count", (json_int_t)saving->faults));
	print_fact("wrote", "%s, %" PRIu64 " bytes", path, saving->bytes);
	print_receipt(&saving->receipt);
	return EXIT_DONE;
}

int run_backup(struct cli *cli)
{
	Biomatch__V1__BackupRequest request = BIOMATCH__V1__BACKUP_REQUEST__INIT;
	struct saving saving = {.fd = STDOUT_FILENO, .receipt = BIOMATCH__V1__RECEIPT__INIT};
	const char *path = cli->options.args[1];
	int result, error;

	if (!path && isatty(STDOUT_FILENO))
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){.message = "a backup is no text for a terminal",
						  .hint = "name a file, or redirect the output"});
	error = file_read(cli->options.args[0], BACKUP_KEY_MAX, &request.recipient_key.data,
			  &request.recipient_key.len);
	if (error)
		return cli_fail_file(cli, "read the public key", error);
	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.salvage = cli->options.salvage;
	result = path ? saving_to_file(cli, &request, &saving, path)
		      : saving_receive(cli, &request, &saving);
	free(request.recipient_key.data);
	return result;
}
