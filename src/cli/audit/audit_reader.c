/* Reads the entries of an export or of archives in order, and finds restores and forks in them. */
#include <inttypes.h>

#include "audit.h"
#include "net/wire/wire.h"

int audit_reader_open(const struct cli *cli, const char *path, struct audit_reader *reader)
{
	int error;

	*reader = (struct audit_reader){.cli = cli};
	arena_init(&reader->arena, 64 * AUDIT_ENTRY_MAX);
	if (archives_is_folder(path))
		return archives_list(cli, path, &reader->archives);
	error = audit_export_open(path, &reader->file);
	return error ? cli_fail_file(cli, "read the export", error) : EXIT_DONE;
}

void audit_reader_close(struct audit_reader *reader)
{
	audit_export_close(reader->file);
	archives_free(&reader->archives);
	arena_deinit(&reader->arena);
}

static int audit_reader_read(struct audit_reader *reader, struct bytes *packed)
{
	int error = reader->file ? audit_export_next(reader->file, packed) : 0;

	while (!error && !packed->len && reader->opened < reader->archives.n) {
		audit_export_close(reader->file);
		reader->file = NULL;
		error = audit_export_open(reader->archives.at[reader->opened++].path,
					  &reader->file);
		if (!error)
			error = audit_export_next(reader->file, packed);
	}
	return error;
}

/* An archive begins with the entry that ends the one before it; that entry is returned once. */
int audit_reader_next(struct audit_reader *reader)
{
	uint8_t before[AUDIT_HASH_LEN];
	ProtobufCMessage *message;
	int error;

	memcpy(before, reader->hash, sizeof(before));
	do {
		struct bytes packed = {0};

		message = NULL;
		arena_reset(&reader->arena);
		error = audit_reader_read(reader, &packed);
		if (!error && packed.len)
			error = audit_link(packed, reader->hash);
		if (!error && packed.len)
			error = wire_unpack(&biomatch__v1__audit_entry__descriptor, &reader->arena,
					    packed, &message);
	} while (!error && message && !memcmp(before, reader->hash, sizeof(before)));
	reader->entry = error ? NULL : (const Biomatch__V1__AuditEntry *)message;
	return error ? cli_fail_file(reader->cli, "read the entries", error) : EXIT_DONE;
}

int audit_each(const struct cli *cli, const char *path,
	       int (*take)(void *ctx, const Biomatch__V1__AuditEntry *entry, const uint8_t *hash),
	       void *ctx)
{
	struct audit_reader reader;
	int result = audit_reader_open(cli, path, &reader);

	while (!result && !(result = audit_reader_next(&reader)) && reader.entry)
		result = take(ctx, reader.entry, reader.hash);
	audit_reader_close(&reader);
	return result;
}

static int audit_reader_fail_fork(const struct audit_reader readers[2], const char *const paths[2])
{
	const Biomatch__V1__AuditEntry *a = readers[0].entry, *b = readers[1].entry;
	const bool restored = !strcmp(b->operation, AUDIT_RESTORE);
	const struct cli *cli = readers[0].cli;
	char text[AUDIT_RESTORE_TEXT];

	if (a->previous.len != AUDIT_HASH_LEN || b->previous.len != AUDIT_HASH_LEN ||
	    memcmp(a->previous.data, b->previous.data, AUDIT_HASH_LEN) != 0)
		return audit_failf(
			cli, EXIT_NO, BM_EAUDIT,
			"%s belongs to another log than %s, or to a fork before entry %" PRIu64,
			paths[1], paths[0], a->sequence);
	if (strcmp(readers[restored].entry->operation, AUDIT_RESTORE) != 0)
		return audit_failf(cli, EXIT_NO, BM_EAUDIT,
				   "%s and %s fork at entry %" PRIu64
				   ", and neither records a restore there: "
				   "the store was copied or set back, or a log was forged",
				   paths[0], paths[1], a->sequence);
	return audit_failf(
		cli, EXIT_NO, BM_EAUDITOTHER,
		"%s forks at %s; %s has the other branch. Keep both, apart", paths[restored],
		audit_restore_text(
			audit_restore_of(readers[restored].entry, readers[restored].hash), text),
		paths[!restored]);
}

static int audit_reader_compare(struct audit_reader readers[2], const char *const paths[2],
				uint64_t *common)
{
	int result = EXIT_DONE;

	for (*common = 0; !result && readers[0].entry && readers[1].entry;) {
		const uint64_t a = readers[0].entry->sequence, b = readers[1].entry->sequence;

		if (a == b && memcmp(readers[0].hash, readers[1].hash, AUDIT_HASH_LEN) != 0)
			return audit_reader_fail_fork(readers, paths);
		*common += a == b;
		result = audit_reader_next(&readers[b < a]);
	}
	return result;
}

int audit_compare(const struct cli *cli, const char *one, const char *other, uint64_t *common)
{
	const char *const paths[2] = {one, other};
	struct audit_reader readers[2] = {0};
	int result = EXIT_DONE;

	for (size_t i = 0; !result && i < 2; i++) {
		result = audit_reader_open(cli, paths[i], &readers[i]);
		if (!result)
			result = audit_reader_next(&readers[i]);
	}
	if (!result)
		result = audit_reader_compare(readers, paths, common);
	audit_reader_close(&readers[0]);
	audit_reader_close(&readers[1]);
	return result;
}
