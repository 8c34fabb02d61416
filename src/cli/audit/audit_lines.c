/*
 * Reads the lines of `audit follow` as a collector has saved them: compressed or not, behind a
 * syslog header, inside other JSON as an object or a string, or in a cell of CSV.
 */
#include <errno.h>
#include <stdlib.h>
#include <zlib.h>

#include "audit.h"

#define LINES_RECORD_MAX ((size_t)64 << 20)
/* Every entry has this key near its beginning. */
#define LINES_MARK "previous"
/* Strings within strings are read to this depth, and a text may have this many false starts. */
#define LINES_DEPTH 4
#define LINES_TRIES 16

struct lines {
	struct audit_lines *taker;
	struct arena arena;
	struct audit_line line;
	const struct cli *cli;
	int result;
	bool is_in_zeros;
};

static uint64_t lines_count(const struct lines *lines)
{
	return lines->taker->entries + lines->taker->unreadable;
}

static bool lines_take_entry(struct lines *lines, const json_t *object)
{
	int error;

	arena_reset(&lines->arena);
	error = audit_line_read(object, &lines->arena, &lines->line);
	if (error == BM_EAUDIT)
		return false;
	lines->taker->entries++;
	lines->result =
		error ? cli_fail_file(lines->cli, "read the lines", error)
		      : lines->taker->take(lines->taker->ctx, lines->line.entry, lines->line.hash);
	return true;
}

static void lines_scan_text(struct lines *lines, const char *text, unsigned depth);

/* A collector may keep the line as it came among the fields that it has rewritten. */
static void lines_scan_value(struct lines *lines, json_t *value, unsigned depth)
{
	const uint64_t before = lines_count(lines);
	const bool is_marked = json_object_get(value, LINES_MARK) && json_object_get(value, "hash");

	if (lines->result || (is_marked && lines_take_entry(lines, value)))
		return;
	if (json_is_string(value) && depth < LINES_DEPTH)
		lines_scan_text(lines, json_string_value(value), depth + 1);
	for (size_t i = 0; i < json_array_size(value); i++)
		lines_scan_value(lines, json_array_get(value, i), depth);
	for (void *at = json_object_iter(value); at; at = json_object_iter_next(value, at))
		lines_scan_value(lines, json_object_iter_value(at), depth);
	lines->taker->unreadable += is_marked && lines_count(lines) == before;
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
	const uint64_t before = lines_count(lines);

	if (!strstr(text, LINES_MARK "\"") && !strstr(text, LINES_MARK "\\"))
		return;
	lines_scan_text(lines, text, 0);
	if (lines_count(lines) == before) {
		lines_unquote(text);
		lines_scan_text(lines, text, 0);
	}
	lines->taker->unreadable += lines_count(lines) == before;
}

/*
 * Like gzgets, but zero bytes end a line, too, and count as damage. A crash leaves them in place of
 * the lines that had not reached the disk.
 */
static bool lines_read_line(struct lines *lines, gzFile file, char *line, size_t room)
{
	size_t len = 0;
	int c = EOF;

	while (c != '\n' && len + 1 < room && (c = gzgetc(file)) != EOF) {
		lines->taker->unreadable += !c && !lines->is_in_zeros;
		lines->is_in_zeros = !c;
		if (!c)
			break;
		line[len++] = (char)c;
	}
	line[len] = '\0';
	return len || !c;
}

/* Reads a line, or all lines of an indented JSON object. Returns false at the end of the file. */
static bool lines_read_record(struct lines *lines, gzFile file, char *text)
{
	size_t indent, len;
	char *line = text;

	if (!lines_read_line(lines, file, text, LINES_RECORD_MAX))
		return false;
	indent = strspn(text, " \t");
	if (text[indent] != '{' || strcspn(text + indent, "\r\n") != 1)
		return true;
	do {
		line += strlen(line);
		len = LINES_RECORD_MAX - (size_t)(line - text);
	} while (!lines->is_in_zeros && lines_read_line(lines, file, line, len) &&
		 strspn(line, " \t") > indent);
	return true;
}

int audit_lines_read(const struct cli *cli, const char *path, struct audit_lines *taker)
{
	struct lines lines = {.taker = taker, .cli = cli};
	char *text = malloc(LINES_RECORD_MAX);
	gzFile file = text ? gzopen(path, "rbe") : NULL;
	int status = Z_ERRNO;

	while (file && !lines.result && lines_read_record(&lines, file, text))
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
