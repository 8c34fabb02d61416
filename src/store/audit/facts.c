/*
 * Reads single fields of a packed entry. The index and queries look at millions of entries, and
 * unpacking each of them would take ten times as long.
 */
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

enum { WIRE_VARINT = 0, WIRE_FIXED64 = 1, WIRE_BYTES = 2, WIRE_FIXED32 = 5 };

#define READ_AHEAD ((size_t)512 << 10)

struct facts_field {
	uint64_t number;
	uint64_t integer;   /* the value of a varint, else 0 */
	struct bytes bytes; /* the value of a length-delimited field, else empty */
};

static bool facts_varint(struct bytes *rest, uint64_t *out)
{
	*out = 0;
	for (unsigned shift = 0; shift < 64 && rest->len; shift += 7) {
		const uint8_t byte = *rest->data++;

		rest->len--;
		*out |= (uint64_t)(byte & 0x7f) << shift;
		if (byte < 0x80)
			return true;
	}
	return false;
}

/* Removes the next field from the bytes. Returns false if they do not begin with one. */
static bool facts_next(struct bytes *rest, struct facts_field *out)
{
	uint64_t tag, len;

	if (!facts_varint(rest, &tag))
		return false;
	*out = (struct facts_field){.number = tag >> 3};
	switch (tag & 7) {
	case WIRE_VARINT:
		return facts_varint(rest, &out->integer);
	case WIRE_FIXED64:
		len = 8;
		break;
	case WIRE_FIXED32:
		len = 4;
		break;
	case WIRE_BYTES:
		if (!facts_varint(rest, &len))
			return false;
		out->bytes = (struct bytes){rest->data, len};
		break;
	default:
		return false;
	}
	if (len > rest->len)
		return false;
	*rest = (struct bytes){rest->data + len, rest->len - len};
	return true;
}

static int facts_time(struct bytes time, int64_t *ms)
{
	int64_t seconds = 0, nanos = 0;
	struct facts_field field;

	while (time.len) {
		if (!facts_next(&time, &field))
			return BM_EAUDIT;
		if (field.number == FIELD_SECONDS)
			seconds = (int64_t)field.integer;
		else if (field.number == FIELD_NANOS)
			nanos = (int64_t)field.integer;
	}
	if (seconds < -SECONDS_MAX || seconds > SECONDS_MAX)
		return BM_EAUDIT;
	*ms = seconds * 1000 + nanos / 1000000;
	return 0;
}

int audit_read_facts(struct bytes packed, struct audit_facts *out)
{
	const struct bytes none = bytes_of_text("");
	struct facts_field field;
	int error = 0;

	*out = (struct audit_facts){0, none, none, none, none, none, none};
	while (!error && packed.len) {
		if (!facts_next(&packed, &field))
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
	struct facts_field field;
	int error = 0;

	while (!error && score.len) {
		if (!facts_next(&score, &field))
			return BM_EAUDIT;
		if (field.bytes.len == KEYS_PSEUDONYM_LEN)
			error = take(ctx, field.bytes.data);
	}
	return error;
}

int entry_each_pseudonym(struct bytes packed, int (*take)(void *ctx, const uint8_t *pseudonym),
			 void *ctx)
{
	struct facts_field field;
	int error = 0;

	while (!error && packed.len) {
		if (!facts_next(&packed, &field))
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
