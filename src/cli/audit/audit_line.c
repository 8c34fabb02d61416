/*
 * One line of `audit follow`: its digest, and the way back to its entry. The digest covers the
 * entry as it is read from the line, so a collector may add fields, reorder them and drop empty
 * ones.
 */
#include <stdlib.h>

#include "audit.h"
#include "base/text/date.h"
#include "net/wire/wire.h"
#include "policy/replay.h"

#define LINE_DIGEST_LEN 12

struct line {
	struct arena *arena;
	int error;
};

static void line_require(struct line *line, bool condition)
{
	if (!condition && !line->error)
		line->error = BM_EAUDIT;
}

static void *line_alloc(struct line *line, size_t size)
{
	void *memory = arena_alloc(line->arena, size + 1);

	if (!memory)
		line->error = BM_ENOMEM;
	return memory;
}

static char *line_text(const json_t *value)
{
	return (char *)(uintptr_t)(json_is_string(value) ? json_string_value(value) : "");
}

static uint64_t line_number(const json_t *value)
{
	return json_is_string(value) ? strtoull(json_string_value(value), NULL, 10)
				     : (uint64_t)json_integer_value(value);
}

/* `audit follow` prints nine significant digits, so the number is rounded in the same way. */
static double line_real(const json_t *value)
{
	char digits[32];

	snprintf(digits, sizeof(digits), "%.9g", json_number_value(value));
	return strtod(json_is_string(value) ? json_string_value(value) : digits, NULL);
}

static ProtobufCBinaryData line_bytes(struct line *line, const json_t *value)
{
	const char *hex = line_text(value);
	const size_t len = strlen(hex) / 2;
	uint8_t *data = len ? line_alloc(line, len) : NULL;

	line_require(line, !hex[2 * len] && (!data || !bytes_from_hex(hex, data, len)));
	return (ProtobufCBinaryData){data ? len : 0, data};
}

/* Without its zone, a time could be wrong by hours. A zone has a sign, or is Z, UTC or GMT. */
static void line_time(struct line *line, const char *text, Google__Protobuf__Timestamp *out)
{
	const char *clock = strpbrk(text, ":T");

	line_require(line, clock && strpbrk(clock, "+-ZzUuGg") &&
				   !date_parse(text, DATE_UNKNOWN, &out->seconds));
}

static void *line_message(struct line *line, const ProtobufCMessageDescriptor *type,
			  const json_t *from);

static void line_value(struct line *line, const ProtobufCFieldDescriptor *field, const json_t *from,
		       void *to)
{
	switch (field->type) {
	case PROTOBUF_C_TYPE_UINT32:
		*(uint32_t *)to = (uint32_t)line_number(from);
		break;
	case PROTOBUF_C_TYPE_UINT64:
		*(uint64_t *)to = line_number(from);
		break;
	case PROTOBUF_C_TYPE_FLOAT:
		*(float *)to = (float)line_real(from);
		break;
	case PROTOBUF_C_TYPE_DOUBLE:
		*(double *)to = line_real(from);
		break;
	case PROTOBUF_C_TYPE_BOOL:
		*(protobuf_c_boolean *)to = json_is_true(from) || !strcmp(line_text(from), "true");
		break;
	case PROTOBUF_C_TYPE_STRING:
		*(char **)to = line_text(from);
		break;
	case PROTOBUF_C_TYPE_BYTES:
		*(ProtobufCBinaryData *)to = line_bytes(line, from);
		break;
	case PROTOBUF_C_TYPE_MESSAGE:
		*(void **)to = line_message(line, field->descriptor, from);
		break;
	default: /* a field of another type stays unset, so nothing can act on it */
		break;
	}
}

static void line_values(struct line *line, const ProtobufCFieldDescriptor *field,
			const json_t *from, char *message)
{
	const size_t n = json_array_size(from), size = wire_value_size(field);
	char *values = n ? line_alloc(line, n * size) : NULL;

	if (!values)
		return;
	for (size_t i = 0; i < n; i++)
		line_value(line, field, json_array_get(from, i), values + i * size);
	memcpy(message + field->offset, &values, sizeof(values));
	memcpy(message + field->quantifier_offset, &n, sizeof(n));
}

static void *line_message(struct line *line, const ProtobufCMessageDescriptor *type,
			  const json_t *from)
{
	void *message = line_alloc(line, type->sizeof_message);

	if (!message)
		return NULL;
	protobuf_c_message_init(type, message);
	if (type == &google__protobuf__timestamp__descriptor)
		line_time(line, line_text(from), message);
	for (const ProtobufCFieldDescriptor *field = type->fields;
	     field < type->fields + type->n_fields; field++) {
		const json_t *value = json_object_get(from, field->name);

		if (field->label == PROTOBUF_C_LABEL_REPEATED)
			line_values(line, field, value, message);
		else if (value && !json_is_null(value))
			line_value(line, field, value, (char *)message + field->offset);
	}
	return message;
}

static int line_parse(const json_t *from, struct arena *arena, struct audit_line *out)
{
	struct line line = {.arena = arena};
	const ProtobufCBinaryData hash = line_bytes(&line, json_object_get(from, "hash"));

	if (hash.len != AUDIT_HASH_LEN)
		return line.error ? line.error : BM_EAUDIT;
	memcpy(out->hash, hash.data, hash.len);
	out->entry = line_message(&line, &biomatch__v1__audit_entry__descriptor, from);
	return line.error;
}

static int line_digest(const struct audit_line *line, struct arena *arena,
		       char out[2 * LINE_DIGEST_LEN + 1])
{
	const size_t len = AUDIT_HASH_LEN + protobuf_c_message_get_packed_size(&line->entry->base);
	uint8_t *text = arena_alloc(arena, len), digest[AUDIT_HASH_LEN];
	int error;

	if (!text)
		return BM_ENOMEM;
	memcpy(text, line->hash, AUDIT_HASH_LEN);
	protobuf_c_message_pack(&line->entry->base, text + AUDIT_HASH_LEN);
	error = audit_hash((struct bytes){text, len}, digest);
	if (!error)
		bytes_to_hex(digest, LINE_DIGEST_LEN, out);
	return error;
}

/* A line that cannot be read back, as for an absurd time, gets an empty digest. */
int audit_line_add_digest(json_t *object, struct arena *arena)
{
	char digest[2 * LINE_DIGEST_LEN + 1] = "";
	struct audit_line line = {0};
	int error = line_parse(object, arena, &line);

	if (!error)
		error = line_digest(&line, arena, digest);
	return error == BM_ENOMEM || json_object_set_new(object, "digest", json_string(digest))
		       ? BM_ENOMEM
		       : 0;
}

/*
 * Packs the entry as the log did, with the checksum last, and compares its hash. A line has only
 * whole seconds, so each millisecond is tried.
 */
static int line_check_hash(struct audit_line *line, struct arena *arena)
{
	Biomatch__V1__AuditEntry entry = *line->entry, end = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	Google__Protobuf__Timestamp time = *entry.time;
	uint8_t *packed, hash[AUDIT_HASH_LEN];

	entry.time = &time;
	time.nanos = INT32_MAX;
	packed = arena_alloc(arena, protobuf_c_message_get_packed_size(&entry.base));
	if (!packed)
		return BM_ENOMEM;
	end.checksum = entry.checksum;
	entry.checksum.len = 0;
	for (int tries = 0; tries < 1000; tries++, line->ms = (line->ms + 1) % 1000) {
		size_t len;
		int error;

		time.nanos = line->ms * 1000000;
		len = protobuf_c_message_pack(&entry.base, packed);
		len += protobuf_c_message_pack(&end.base, packed + len);
		error = audit_hash((struct bytes){packed, len}, hash);
		if (error || !memcmp(hash, line->hash, sizeof(hash)))
			return error;
	}
	return BM_EAUDIT;
}

/*
 * Before version 1.3, lines had no digest. If the replay would repeat such a line, it is checked
 * against its entry's hash instead. That is impossible if the line lacks the salt, or has
 * `final_at` or `target_rate`, which are printed rounded.
 */
static int line_check_older(struct audit_line *line, struct arena *arena)
{
	const Biomatch__V1__AuditEntry *entry = line->entry;
	const struct policy_replay *row = policy_replay_of(entry->operation);

	if (!strcmp(entry->operation, AUDIT_DAMAGED))
		return entry->stands_for.len ? 0 : BM_EAUDIT;
	if (!row || !entry->sequence || !entry->time ||
	    !(policy_replay_knows_outcome(entry->outcome) ||
	      !strcmp(entry->operation, AUDIT_CHECKPOINT)))
		return BM_EAUDIT;
	return row->how == POLICY_REPLAY_REPEATED && entry->salt.len && !entry->final_at &&
			       !entry->target_rate
		       ? line_check_hash(line, arena)
		       : 0;
}

int audit_line_read(const json_t *object, struct arena *arena, struct audit_line *line)
{
	const json_t *stated = json_object_get(object, "digest");
	char digest[2 * LINE_DIGEST_LEN + 1];
	int error = line_parse(object, arena, line);

	if (error || !stated)
		return error ? error : line_check_older(line, arena);
	error = line_digest(line, arena, digest);
	return error || !strcmp(digest, line_text(stated)) ? error : BM_EAUDIT;
}
