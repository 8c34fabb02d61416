/* The restores in a service's audit log. */
#include <inttypes.h>
#include <stdlib.h>

#include "audit.h"
#include "base/utc.h"
#include "net/wire/wire.h"

int64_t audit_time_ms(const Google__Protobuf__Timestamp *time)
{
	int64_t ms;

	return time && !wire_time_ms(time, &ms) ? ms : 0;
}

const char *audit_time_text(int64_t ms, char out[32])
{
	Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;

	wire_set_time(&time, ms);
	utc_format_time(time.seconds, out);
	return ms ? out : "an unknown time";
}

struct audit_restored audit_restore_of(const Biomatch__V1__AuditEntry *entry, const uint8_t *hash)
{
	struct audit_restored restore = {.at.sequence = entry->sequence,
					 .time_ms = audit_time_ms(entry->time),
					 .returned_to_ms = audit_time_ms(entry->returned_to),
					 .last_change_ms = audit_time_ms(entry->last_change)};

	memcpy(restore.at.hash, hash, AUDIT_HASH_LEN);
	if (entry->previous.len == AUDIT_HASH_LEN)
		memcpy(restore.previous, entry->previous.data, AUDIT_HASH_LEN);
	return restore;
}

const char *audit_restore_text(struct audit_restored restore, char out[AUDIT_RESTORE_TEXT])
{
	char time[32], to[32];

	snprintf(out, AUDIT_RESTORE_TEXT, "entry %" PRIu64 ": at %s the store was restored to %s",
		 restore.at.sequence, audit_time_text(restore.time_ms, time),
		 audit_time_text(restore.returned_to_ms, to));
	return out;
}

static int audit_restores_add_one(struct arena *arena, struct bytes packed,
				  struct audit_restores *restores)
{
	const Biomatch__V1__AuditEntry *entry;
	struct audit_restored *grown;
	uint8_t hash[AUDIT_HASH_LEN];
	ProtobufCMessage *message;
	int error = wire_unpack(&biomatch__v1__audit_entry__descriptor, arena, packed, &message);

	entry = (const Biomatch__V1__AuditEntry *)message;
	if (!error)
		error = audit_hash(packed, hash);
	if (error || strcmp(entry->operation, AUDIT_RESTORE) != 0)
		return error;
	grown = reallocarray(restores->at, restores->n + 1, sizeof(*grown));
	if (!grown)
		return BM_ENOMEM;
	restores->at = grown;
	grown[restores->n++] = audit_restore_of(entry, hash);
	return 0;
}

int audit_restores_add(struct cli *cli, const ProtobufCBinaryData *entries, size_t n,
		       struct audit_restores *restores)
{
	int error = 0;

	for (size_t i = 0; !error && i < n; i++)
		error = audit_restores_add_one(
			&cli->arena, (struct bytes){entries[i].data, entries[i].len}, restores);
	arena_reset(&cli->arena);
	return error ? cli_fail_file(cli, "read the restores", error) : EXIT_DONE;
}

int audit_restores_query(struct cli *cli, struct audit_restores *restores,
			 struct biomatch_status *status)
{
	Biomatch__V1__QueryAuditRequest request = BIOMATCH__V1__QUERY_AUDIT_REQUEST__INIT;
	char *operation = (char *)(uintptr_t)AUDIT_RESTORE;
	const Biomatch__V1__QueryAuditResponse *page;
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)cli->options.purpose;
	request.operations = &operation;
	request.n_operations = 1;
	request.first = 1; /* of this daemon's log alone */
	do {
		result = cli_try(cli, &audit_query_method, &request.base, &reply, status);
		if (result || status->code != GRPC_OK)
			return result;
		page = WIRE_AS(QueryAuditResponse, reply);
		restores->pruned = page->entries_moved;
		request.first = page->next;
		result = audit_restores_add(cli, page->entries, page->n_entries, restores);
	} while (!result && request.first);
	return result;
}
