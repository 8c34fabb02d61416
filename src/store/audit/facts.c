/*
 * Reads single fields of a packed entry. The index and queries look at millions of entries, and
 * unpacking each of them would take ten times as long.
 */
#include "base/protobuf.h"
#include "entry.h"

/* Fields of AuditEntry. */
enum {
	FIELD_PREVIOUS = 2,
	FIELD_TIME = 3,
	FIELD_ENDPOINT = 4,
	FIELD_OPERATION = 6,
	FIELD_ENCOUNTER = 10,
	FIELD_INPUTS = 11,
	FIELD_OUTCOME = 12,
	FIELD_SCORES = 19,
	FIELD_STANDS_FOR = 39,
	FIELD_CHECKSUM = 53,
};
/* Fields of Timestamp, and the seconds of the years 1 to 9999. */
enum { FIELD_SECONDS = 1, FIELD_NANOS = 2 };
#define SECONDS_MAX INT64_C(253402300799)

#define READ_AHEAD ((size_t)512 << 10)

static int facts_time(struct bytes time, int64_t *ms)
{
	int64_t seconds = 0, nanos = 0;
	struct protobuf_field field;

	while (time.len) {
		if (!protobuf_take_field(&time, &field))
			return BM_EAUDIT;
		if (field.number == FIELD_SECONDS)
			seconds = (int64_t)field.value;
		else if (field.number == FIELD_NANOS)
			nanos = (int64_t)field.value;
	}
	if (seconds < -SECONDS_MAX || seconds > SECONDS_MAX)
		return BM_EAUDIT;
	*ms = seconds * 1000 + nanos / 1000000;
	return 0;
}

int audit_read_facts(struct bytes packed, struct audit_facts *out)
{
	const struct bytes none = bytes_of_text("");
	struct protobuf_field field;
	int error = 0;

	*out = (struct audit_facts){0, none, none, none, none, none, none};
	while (!error && packed.len) {
		if (!protobuf_take_field(&packed, &field))
			return BM_EAUDIT;
		if (!field.bytes.len)
			continue;
		if (field.number == FIELD_TIME)
			error = facts_time(field.bytes, &out->time_ms);
		else if (field.number == FIELD_PREVIOUS)
			out->previous = field.bytes;
		else if (field.number == FIELD_ENDPOINT)
			out->endpoint = field.bytes;
		else if (field.number == FIELD_OPERATION)
			out->operation = field.bytes;
		else if (field.number == FIELD_OUTCOME)
			out->outcome = field.bytes;
		else if (field.number == FIELD_STANDS_FOR)
			out->stands_for = field.bytes;
		else if (field.number == FIELD_CHECKSUM)
			out->checksum = field.bytes;
	}
	return error;
}

static int facts_score_pseudonym(struct bytes score, int (*take)(void *ctx, const uint8_t *name),
				 void *ctx)
{
	struct protobuf_field field;
	int error = 0;

	while (!error && score.len) {
		if (!protobuf_take_field(&score, &field))
			return BM_EAUDIT;
		if (field.bytes.len == KEYS_PSEUDONYM_LEN)
			error = take(ctx, field.bytes.data);
	}
	return error;
}

int entry_each_pseudonym(struct bytes packed, int (*take)(void *ctx, const uint8_t *pseudonym),
			 void *ctx)
{
	struct protobuf_field field;
	int error = 0;

	while (!error && packed.len) {
		if (!protobuf_take_field(&packed, &field))
			return BM_EAUDIT;
		if (field.number == FIELD_SCORES)
			error = facts_score_pseudonym(field.bytes, take, ctx);
		else if (field.bytes.len == KEYS_PSEUDONYM_LEN && field.number != FIELD_PREVIOUS &&
			 field.number != FIELD_ENCOUNTER && field.number != FIELD_INPUTS)
			error = take(ctx, field.bytes.data);
	}
	return error;
}

struct bytes entry_method(struct bytes operation)
{
	const uint8_t *slash = memrchr(operation.data, '/', operation.len);

	if (!slash)
		return operation;
	return (struct bytes){slash + 1, operation.len - (size_t)(slash + 1 - operation.data)};
}

void audit_read_ahead(struct bytes packed)
{
	db_prefetch((struct bytes){packed.data, READ_AHEAD});
}
