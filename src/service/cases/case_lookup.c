/* Ways to find and read stored cases. */
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "cases.h"
#include "service/core/items.h"

static const char *const case_prefixes[] = {"case/", "case-decided/"};
#define CASE_SETS 2

int64_t case_id_ms(const char *id)
{
	char time[CASE_TIME_LEN + 1];

	snprintf(time, sizeof(time), "%.*s", CASE_TIME_LEN, id);
	return (int64_t)strtoull(time, NULL, 16);
}

bool case_id_of_item(struct bytes name, char id[CASE_ID_LEN + 1])
{
	for (size_t i = 0; i < CASE_SETS; i++) {
		const size_t len = strlen(case_prefixes[i]);

		if (name.len != len + CASE_ID_LEN || memcmp(name.data, case_prefixes[i], len) != 0)
			continue;
		memcpy(id, name.data + len, CASE_ID_LEN);
		id[CASE_ID_LEN] = '\0';
		return true;
	}
	return false;
}

int case_read_if(struct service_call *call, struct db_txn *txn, const char *id,
		 bool (*wants)(const void *ctx, const Biomatch__V1__Case *message), const void *ctx,
		 Biomatch__V1__Case **out)
{
	Biomatch__V1__Case *message;
	struct arena arena = {0};
	int error = case_read(call->service, txn, &arena, id, &message);

	*out = NULL;
	if (!error) {
		message->state = case_state(message, clock_wall_ms());
		if (wants(ctx, message))
			error = case_read(call->service, txn, &call->arena, id, out);
	}
	arena_deinit(&arena);
	return error == BM_ECASE || error == BM_ECORRUPT ? txn->error : error;
}

bool case_next_naming(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN], unsigned sets,
		      char id[CASE_ID_LEN + 1])
{
	char name[ITEM_NAME_LEN], first[CASE_ID_LEN + 1] = "";

	for (size_t i = 0; i < CASE_SETS; i++) {
		const char *found = name + strlen(case_prefixes[i]);

		snprintf(name, sizeof(name), "%s%.*s", case_prefixes[i], CASE_ID_LEN, id);
		if (sets >> i & 1 && gallery_next_item_of(txn, owner, case_prefixes[i], name) &&
		    (!*first || strcmp(found, first) < 0))
			snprintf(first, sizeof(first), "%.*s", CASE_ID_LEN, found);
	}
	if (*first)
		strcpy(id, first);
	return *first;
}

bool case_is_undecided(struct db_txn *txn, const char *id)
{
	char name[ITEM_NAME_LEN];

	snprintf(name, sizeof(name), "%s%.*s", case_prefixes[0], CASE_ID_LEN, id);
	return items_have(txn, name);
}

const char *case_finding_name(Biomatch__V1__CaseFinding finding)
{
	const ProtobufCEnumValue *value = protobuf_c_enum_descriptor_get_value(
		&biomatch__v1__case_finding__descriptor, (int)finding);

	return finding && value ? value->name + strlen("CASE_FINDING_") : NULL;
}

int64_t case_ms(const Google__Protobuf__Timestamp *time)
{
	int64_t ms = 0;

	return !time || wire_time_ms(time, &ms) ? 0 : ms;
}

bool case_lists(char *const *list, size_t n, const char *text)
{
	for (size_t i = 0; i < n; i++) {
		if (!strcmp(list[i], text))
			return true;
	}
	return false;
}
