/* subject approve-export, export, read-export: what is held of a subject, for the subject. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/file.h"
#include "cli/cli.h"
#include "store/keys/envelope.h"

#include "base/utc.h"
#include "biomatch/v1/audit.pb-c.h"
#include "net/wire/wire.h"

#define KEY_MAX  1024
#define PATH_LEN 4096
/* Upper limit of the length of an encounter's id. */
#define ENCOUNTER_LEN 1024
/* An export with all its entries in memory. */
#define EXPORT_MEMORY ((size_t)64 << 20)

static const struct method approve_method = {WIRE_RPC(AdminService, ApproveSubjectExport),
					     .missing_is_no = true};
static const struct method export_method = {WIRE_RPC(AdminService, ExportSubject),
					    .missing_is_no = true};

/* The recipient's key as it is in its file; both requests must have the same bytes. */
static int access_read_key(const struct cli *cli, const char *path, ProtobufCBinaryData *out)
{
	int error = file_read(path, KEY_MAX, &out->data, &out->len);

	return error ? cli_fail_file(cli, "read the recipient's public key", error) : EXIT_DONE;
}

int run_subject_approve(struct cli *cli)
{
	Biomatch__V1__ApproveSubjectExportRequest request =
		BIOMATCH__V1__APPROVE_SUBJECT_EXPORT_REQUEST__INIT;
	const Biomatch__V1__ApproveSubjectExportResponse *response;
	char id[REQUEST_ID_LEN + 1], until[32];
	ProtobufCMessage *reply;
	int result = cli_request_id(cli, id, &request.request_id);

	request.purpose = (char *)cli->options.purpose;
	request.gallery = cli->options.args[0];
	request.subject_id = cli->options.args[1];
	if (!result)
		result = access_read_key(cli, cli->options.args[2], &request.recipient_key);
	if (!result)
		result = cli_call(cli, &approve_method, &request.base, &reply);
	free(request.recipient_key.data);
	if (result)
		return result;
	if (cli->options.json)
		return print_json(reply);
	response = WIRE_AS(ApproveSubjectExportResponse, reply);
	time_format(response->expires_at, until);
	print_fact("approved", "until %s, for another endpoint to export", until);
	print_receipt(response->receipt);
	return EXIT_DONE;
}

/* The first part has the name asked for, later ones their number behind it. */
static int access_write_part(const struct cli *cli, const char *name, unsigned part,
			     const Biomatch__V1__ExportSubjectResponse *response)
{
	char path[PATH_LEN];
	int error, len = part == 1 ? snprintf(path, sizeof(path), "%s", name)
				   : snprintf(path, sizeof(path), "%s.%u", name, part);

	if (len >= PATH_LEN)
		return cli_fail_file(cli, "write the export", BM_ENOMEM);
	error = file_write_new(path, response->sealed.data, response->sealed.len, 0600);
	if (error)
		return cli_fail_file(cli, "write the export", error);
	if (!cli->options.json) {
		print_fact("wrote", "%s", path);
		print_receipt(response->receipt);
	}
	return EXIT_DONE;
}

int run_subject_export(struct cli *cli)
{
	Biomatch__V1__ExportSubjectRequest request = BIOMATCH__V1__EXPORT_SUBJECT_REQUEST__INIT;
	const Biomatch__V1__ExportSubjectResponse *response;
	ProtobufCMessage *reply;
	char image[ENCOUNTER_LEN], from[32] = "";
	uint64_t moved = 0;
	unsigned part = 0;
	int result = access_read_key(cli, cli->options.args[2], &request.recipient_key);

	request.purpose = (char *)cli->options.purpose;
	request.gallery = cli->options.args[0];
	request.subject_id = cli->options.args[1];
	request.paged = true;
	while (!result && (!part || request.first_entry || *request.first_image)) {
		result = cli_call(cli, &export_method, &request.base, &reply);
		if (result)
			break;
		response = WIRE_AS(ExportSubjectResponse, reply);
		if (response->sealed.len)
			result = access_write_part(cli, cli->options.args[3], ++part, response);
		print_coverage(cli, response->coverage);
		moved = response->entries_moved;
		if (response->entries_moved_before)
			utc_format_time(response->entries_moved_before->seconds, from);
		request.first_entry = response->next_entry;
		snprintf(image, sizeof(image), "%s", response->next_image);
		request.first_image = image;
		arena_reset(&cli->arena);
	}
	free(request.recipient_key.data);
	if (!result && cli->options.json)
		result = json_tell(json_pack("{s:o*,s:I,s:I,s:s*}", "incomplete",
					     cli->told_coverage ? json_true() : NULL, "written",
					     (json_int_t)part, "entries_moved", (json_int_t)moved,
					     "complete_from", *from ? from : NULL));
	else if (!result && moved)
		print_fact("moved",
			   "the audit entries up to %" PRIu64 " were archived or pruned, and "
			   "are not included; `biomatch audit find` searches archives",
			   moved);
	if (!result && !cli->options.json && *from)
		print_fact("complete", "from %s on", from);
	return result;
}

/* Opens a sealed file into memory that no disk sees. */
static int access_open_sealed(const char *path, const char *private_key, uint8_t **data,
			      size_t *len)
{
	int error = BM_EIO, in = -1, out = memfd_create("export", MFD_CLOEXEC);
	struct stat st;
	FILE *file;

	file = fopen(path, "re");
	if (!file || out < 0)
		goto out;
	in = fileno(file);
	error = envelope_open(in, out, private_key);
	if (!error && (fstat(out, &st) || lseek(out, 0, SEEK_SET)))
		error = BM_EIO;
	if (error)
		goto out;
	*len = (size_t)st.st_size;
	*data = malloc(*len + 1);
	error = *data ? file_read_full(out, *data, *len) : BM_ENOMEM;
	if (error)
		free(*data);
out:
	if (file)
		fclose(file);
	if (out >= 0)
		close(out);
	return error;
}

/* The entries as what they say, in place of their bytes. */
static int access_add_entries(json_t *root, const Biomatch__V1__SubjectExport *export,
			      struct arena *arena)
{
	json_t *list = json_array();
	int error = list ? 0 : BM_ENOMEM;

	for (size_t i = 0; !error && i < export->n_audit_entries; i++) {
		const ProtobufCBinaryData *packed = &export->audit_entries[i];
		ProtobufCMessage *entry;

		error = wire_unpack(&biomatch__v1__audit_entry__descriptor, arena,
				    (struct bytes){packed->data, packed->len}, &entry);
		if (!error && json_array_append_new(list, message_json(entry)))
			error = BM_ENOMEM;
	}
	if (!error && json_object_set(root, "audit_entries", list))
		error = BM_ENOMEM;
	json_decref(list);
	return error;
}

int access_print(struct bytes packed)
{
	ProtobufCMessage *message;
	json_t *root = NULL;
	struct arena arena;
	int error;

	arena_init(&arena, EXPORT_MEMORY);
	error = wire_unpack(&biomatch__v1__subject_export__descriptor, &arena, packed, &message);
	if (!error)
		error = (root = message_json(message)) ? 0 : BM_ENOMEM;
	if (!error)
		error = access_add_entries(root, (const Biomatch__V1__SubjectExport *)message,
					   &arena);
	if (!error && json_print(root, JSON_REAL_PRECISION(9)))
		error = BM_EIO;
	if (!error)
		putchar('\n');
	json_decref(root);
	arena_deinit(&arena);
	return error;
}

int run_subject_read(struct cli *cli)
{
	uint8_t *data = NULL;
	size_t len = 0;
	int error = access_open_sealed(cli->options.args[0], cli->options.args[1], &data, &len);

	if (!error) {
		error = access_print((struct bytes){data, len});
		bytes_discard(data, len);
	}
	return error ? cli_fail_file(cli, "read the export", error) : EXIT_DONE;
}
