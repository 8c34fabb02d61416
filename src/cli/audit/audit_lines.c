/*
 * Reads the lines of `audit follow` as a collector has saved them: compressed or not, behind a
 * syslog header, inside other JSON as an object or a string, or in a cell of CSV.
 */
#include <errno.h>
#include <stdlib.h>
#include <zlib.h>

#include "audit.h"
#include "base/text/date.h"

#define LINES_RECORD_MAX ((size_t)64 << 20)
/* Every entry has this key near its beginning. */
#define LINES_MARK "previous"
/* Strings within strings are read to this depth, and a text may have this many false starts. */
#define LINES_DEPTH 4
#define LINES_TRIES 16

struct lines {
	struct audit_lines *taker;
	struct arena arena;
	bool is_bad; /* the current entry */
	int result;
};

static void *lines_alloc(struct lines *lines, size_t size)
{
	void *memory = arena_alloc(&lines->arena, size + 1);

	lines->is_bad |= !memory;
	return memory;
}

static char *lines_text(const json_t *value)
{
	return (char *)(uintptr_t)(json_is_string(value) ? json_string_value(value) : "");
}

static uint64_t lines_number(const json_t *value)
{
	return json_is_string(value) ? strtoull(json_string_value(value), NULL, 10)
				     : (uint64_t)json_integer_value(value);
}

static ProtobufCBinaryData lines_hash(struct lines *lines, const json_t *value)
{
	const char *hex = lines_text(value);
	uint8_t *hash = *hex ? lines_alloc(lines, AUDIT_HASH_LEN) : NULL;

	if (!hash)
		return (ProtobufCBinaryData){0};
	lines->is_bad |=
		strlen(hex) != 2 * AUDIT_HASH_LEN || bytes_from_hex(hex, hash, AUDIT_HASH_LEN);
	return (ProtobufCBinaryData){AUDIT_HASH_LEN, hash};
}

static ProtobufCBinaryData *lines_hashes(struct lines *lines, const json_t *array, size_t *n)
{
	ProtobufCBinaryData *all = lines_alloc(lines, json_array_size(array) * sizeof(*all));

	for (*n = 0; all && *n < json_array_size(array); ++*n)
		all[*n] = lines_hash(lines, json_array_get(array, *n));
	return all;
}

static char **lines_texts(struct lines *lines, const json_t *array, size_t *n)
{
	char **all = lines_alloc(lines, json_array_size(array) * sizeof(*all));

	for (*n = 0; all && *n < json_array_size(array); ++*n)
		all[*n] = lines_text(json_array_get(array, *n));
	return all;
}

static void lines_fill_entry(struct lines *lines, const json_t *from, Biomatch__V1__AuditEntry *to)
{
	to->sequence = lines_number(json_object_get(from, "sequence"));
	to->erased = (uint32_t)lines_number(json_object_get(from, "erased"));
	to->operation = lines_text(json_object_get(from, "operation"));
	to->outcome = lines_text(json_object_get(from, "outcome"));
	to->previous = lines_hash(lines, json_object_get(from, "previous"));
	to->subject = lines_hash(lines, json_object_get(from, "subject"));
	to->encounter = lines_hash(lines, json_object_get(from, "encounter"));
	to->inputs = lines_hashes(lines, json_object_get(from, "inputs"), &to->n_inputs);
	to->named_subjects =
		lines_hashes(lines, json_object_get(from, "named_subjects"), &to->n_named_subjects);
	to->galleries = lines_texts(lines, json_object_get(from, "galleries"), &to->n_galleries);
	to->left_galleries =
		lines_texts(lines, json_object_get(from, "left_galleries"), &to->n_left_galleries);
	if (date_parse(lines_text(json_object_get(from, "time")), DATE_UNKNOWN, &to->time->seconds))
		lines->is_bad |= strcmp(to->operation, AUDIT_DAMAGED) != 0;
}

static bool lines_take_entry(struct lines *lines, const json_t *object)
{
	Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	ProtobufCBinaryData hash;

	arena_reset(&lines->arena);
	lines->is_bad = false;
	entry.time = &time;
	hash = lines_hash(lines, json_object_get(object, "hash"));
	lines_fill_entry(lines, object, &entry);
	if (lines->is_bad || !hash.len || !entry.sequence || !*entry.operation)
		return false;
	lines->taker->entries++;
	lines->result = lines->taker->take(lines->taker->ctx, &entry, hash.data);
	return true;
}

static void lines_scan_text(struct lines *lines, const char *text, unsigned depth);

static void lines_scan_value(struct lines *lines, json_t *value, unsigned depth)
{
	if (lines->result || (json_object_get(value, LINES_MARK) && lines_take_entry(lines, value)))
		return;
	if (json_is_string(value) && depth < LINES_DEPTH)
		lines_scan_text(lines, json_string_value(value), depth + 1);
	for (size_t i = 0; i < json_array_size(value); i++)
		lines_scan_value(lines, json_array_get(value, i), depth);
	for (void *at = json_object_iter(value); at; at = json_object_iter_next(value, at))
		lines_scan_value(lines, json_object_iter_value(at), depth);
}

static void lines_scan_text(struct lines *lines, const char *text, unsigned depth)
{
	for (unsigned tries = 0; tries < LINES_TRIES && (text = strchr(text, '{'));) {
		json_error_t end;
		json_t *value = json_loads(text, JSON_DISABLE_EOF_CHECK, &end);

		text += value ? end.position : 1;
		tries += !value;
		lines_scan_value(lines, value, depth);
		json_decref(value);
	}
}

/* CSV doubles a quote, and key=value formats put a backslash before it. */
static void lines_unquote(char *text)
{
	const char escape = strstr(text, LINES_MARK "\"\"") ? '"' : '\\';
	char *to = text;

	for (; *text; text++) {
		text += text[0] == escape && (text[1] == '"' || text[1] == escape);
		*to++ = *text;
	}
	*to = '\0';
}

static void lines_scan_record(struct lines *lines, char *text)
{
	const uint64_t before = lines->taker->entries;

	if (!strstr(text, LINES_MARK "\"") && !strstr(text, LINES_MARK "\\"))
		return;
	lines_scan_text(lines, text, 0);
	if (lines->taker->entries == before) {
		lines_unquote(text);
		lines_scan_text(lines, text, 0);
	}
	lines->taker->unreadable += lines->taker->entries == before;
}

/* Reads a line, or all lines of an indented JSON object. Returns false at the end of the file. */
static bool lines_read_record(gzFile file, char *text)
{
	size_t indent, len;
	char *line = text;

	if (!gzgets(file, text, (int)LINES_RECORD_MAX))
		return false;
	indent = strspn(text, " \t");
	if (text[indent] != '{' || strcspn(text + indent, "\r\n") != 1)
		return true;
	do {
		line += strlen(line);
		len = LINES_RECORD_MAX - (size_t)(line - text);
	} while (len > 1 && gzgets(file, line, (int)len) && strspn(line, " \t") > indent);
	return true;
}

int audit_lines_read(const struct cli *cli, const char *path, struct audit_lines *taker)
{
	struct lines lines = {.taker = taker};
	char *text = malloc(LINES_RECORD_MAX);
	gzFile file = text ? gzopen(path, "rbe") : NULL;
	int status = Z_ERRNO;

	while (file && !lines.result && lines_read_record(file, text))
		lines_scan_record(&lines, text);
	if (file)
		(void)gzerror(file, &status);
	if (status == Z_ERRNO)
		lines.result = audit_failf(cli, EXIT_LOCAL, 0, "cannot read %s: %s", path,
					   strerror(errno));
	taker->unreadable += status != Z_OK;
	if (file)
		gzclose(file);
	arena_deinit(&lines.arena);
	free(text);
	return lines.result;
}
