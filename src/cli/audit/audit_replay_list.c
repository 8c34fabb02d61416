/* Lists the lost writes that the replay does not repeat, one group for each kind and gallery. */
#include <inttypes.h>

#include "audit_replay.h"

/* The service's limit for one call. */
#define LIST_RECEIPTS 500
/* A group names this many of its entries in JSON, and in text. */
#define LIST_NAMED   1000
#define LIST_PRINTED 8

struct replay_write {
	struct audit_receipt at;
	int64_t time_ms;
	json_t *group;
};

static const struct method restores_method = {WIRE_RPC(RecoveryService, ListRestores)};

int replay_ask_restores(struct replay *replay, Biomatch__V1__ListRestoresRequest *request,
			const Biomatch__V1__ListRestoresResponse **page)
{
	ProtobufCMessage *reply = NULL;
	int result;

	request->purpose = (char *)replay->cli->options.purpose;
	result = cli_call(replay->cli, &restores_method, &request->base, &reply);
	*page = WIRE_AS(ListRestoresResponse, reply);
	return result;
}

/* Returns NULL if memory is out. replay->groups owns the group. */
static json_t *replay_group_for(struct replay *replay, const Biomatch__V1__AuditEntry *entry,
				const char *advice)
{
	const char *gallery = entry->n_galleries ? entry->galleries[0] : "";
	char key[512];

	snprintf(key, sizeof(key), "%s %s %s", entry->operation, entry->outcome, gallery);
	if (!json_object_get(replay->groups, key) &&
	    json_object_set_new_nocheck(replay->groups, key,
					json_pack("{s:o,s:o,s:o,s:s,s:i,s:[]}", "operation",
						  text_json(entry->operation), "outcome",
						  text_json(entry->outcome), "gallery",
						  text_json(gallery), "advice", advice, "count", 0,
						  "entries")))
		return NULL;
	return json_object_get(replay->groups, key);
}

int replay_note_write(struct replay *replay, const Biomatch__V1__AuditEntry *entry,
		      const uint8_t *hash, const char *advice)
{
	struct replay_write write = {.at.sequence = entry->sequence,
				     .time_ms = audit_time_ms(entry->time),
				     .group = replay_group_for(replay, entry, advice)};

	memcpy(write.at.hash, hash, AUDIT_HASH_LEN);
	return write.group ? replay_push(replay, &replay->writes, &write, sizeof(write))
			   : cli_fail_file(replay->cli, "keep the entries", BM_ENOMEM);
}

static int replay_compare_writes(const void *a, const void *b)
{
	const struct replay_write *x = a, *y = b;

	if (x->time_ms / 1000 != y->time_ms / 1000)
		return x->time_ms < y->time_ms ? -1 : 1;
	if (x->at.sequence != y->at.sequence)
		return x->at.sequence < y->at.sequence ? -1 : 1;
	return memcmp(x->at.hash, y->at.hash, AUDIT_HASH_LEN);
}

static void replay_settle_writes(struct replay *replay)
{
	struct replay_write *all = replay->writes.at;
	size_t kept = 0;

	replay_sort(&replay->writes, sizeof(*all), replay_compare_writes);
	for (size_t i = 0; i < replay->writes.n; i++) {
		if ((!kept || replay_compare_writes(&all[kept - 1], &all[i])) &&
		    !replay_is_withdrawn(replay, all[i].at.hash))
			all[kept++] = all[i];
	}
	replay->writes.n = kept;
}

static int replay_count_write(struct replay *replay, const struct replay_write *write)
{
	json_t *group = write->group, *count = json_object_get(group, "count");
	const json_int_t before = json_integer_value(count);
	char text[32];
	const char *time = audit_time_text(write->time_ms, text);

	if ((!before && (json_array_append(replay->listed, group) ||
			 json_object_set_new(group, "from", json_string(time)))) ||
	    (before < LIST_NAMED &&
	     json_array_append_new(json_object_get(group, "entries"),
				   json_integer((json_int_t)write->at.sequence))) ||
	    json_object_set_new(group, "to", json_string(time)) ||
	    json_integer_set(count, before + 1))
		return cli_fail_file(replay->cli, "keep the entries", BM_ENOMEM);
	return EXIT_DONE;
}

/* Times alone do not show whether the store has an entry, so the service is asked. */
static int replay_count_lost(struct replay *replay, struct replay_write *writes, size_t n)
{
	Biomatch__V1__ListRestoresRequest request = BIOMATCH__V1__LIST_RESTORES_REQUEST__INIT;
	Biomatch__V1__Receipt receipts[LIST_RECEIPTS], *pointers[LIST_RECEIPTS];
	const Biomatch__V1__ListRestoresResponse *page;
	int result;

	for (size_t i = 0; i < n; i++) {
		pointers[i] = &receipts[i];
		biomatch__v1__receipt__init(pointers[i]);
		receipts[i].sequence = writes[i].at.sequence;
		receipts[i].hash = (ProtobufCBinaryData){AUDIT_HASH_LEN, writes[i].at.hash};
	}
	request.receipts = pointers;
	request.n_receipts = n;
	result = replay_ask_restores(replay, &request, &page);
	for (size_t i = 0; !result && i < n; i++) {
		if (i >= page->has_receipts.len || !page->has_receipts.data[i])
			result = replay_count_write(replay, &writes[i]);
	}
	arena_reset(&replay->cli->arena);
	return result;
}

static const char *replay_text_of(const json_t *group, const char *key)
{
	return json_string_value(json_object_get(group, key));
}

static void replay_print_group(const json_t *group)
{
	const json_int_t count = json_integer_value(json_object_get(group, "count"));
	const char *method = audit_method(replay_text_of(group, "operation"));
	const char *gallery = replay_text_of(group, "gallery");
	char which[32 * LIST_PRINTED];
	size_t len = (size_t)snprintf(which, sizeof(which), "%s", count == 1 ? "entry" : "entries");

	for (size_t i = 0; count <= LIST_PRINTED && i < (size_t)count; i++)
		len += (size_t)snprintf(
			which + len, sizeof(which) - len, " %" JSON_INTEGER_FORMAT,
			json_integer_value(json_array_get(json_object_get(group, "entries"), i)));
	if (count > LIST_PRINTED)
		snprintf(which, sizeof(which), "%" JSON_INTEGER_FORMAT " entries from %s to %s",
			 count, replay_text_of(group, "from"), replay_text_of(group, "to"));
	print_fact("not repeated", "%s (%s)%s%s, %s: %s", method, replay_text_of(group, "outcome"),
		   *gallery ? " in " : "", gallery, which, replay_text_of(group, "advice"));
}

int replay_list(struct replay *replay)
{
	struct replay_write *all = replay->writes.at;
	int result = EXIT_DONE;

	replay_settle_writes(replay);
	for (size_t at = 0; !result && at < replay->writes.n; at += LIST_RECEIPTS) {
		const size_t left = replay->writes.n - at;

		result = replay_count_lost(replay, all + at,
					   left < LIST_RECEIPTS ? left : LIST_RECEIPTS);
	}
	for (size_t i = 0;
	     !result && !replay->cli->options.json && i < json_array_size(replay->listed); i++)
		replay_print_group(json_array_get(replay->listed, i));
	return result;
}
