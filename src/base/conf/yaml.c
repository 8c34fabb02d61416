#include "yaml.h"

#include <errno.h>
#include <search.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <yaml.h>

#include "base/file.h"
#include "base/input.h"
#include "biomatch/arena.h"

#define MAX_MEMORY ((size_t)64 << 20)
#define MAX_DEPTH  8

struct yaml_tree {
	char *path;
	const char *text;
	struct arena arena;
	struct yaml_value *root;
};

struct loaded_key {
	const struct yaml_value *map;
	const char *text;
	size_t line;
};

struct loader {
	struct yaml_tree *tree;
	yaml_parser_t parser;
	void *keys; /* a search tree of struct loaded_key */
	char *message;
};

static size_t yaml_line_at(const char *text, size_t offset)
{
	size_t line = 1;

	for (size_t i = 0; i < offset && text[i]; i++)
		line += text[i] == '\n';
	return line;
}

/* It makes key and value one text, and the error appears in another line. */
static void yaml_mention_no_break_space(const char *text, char message[YAML_MESSAGE_LEN])
{
	const char *found = strstr(text, ":\u00a0");
	const size_t len = strlen(message);

	if (found && !strstr(message, "no-break"))
		snprintf(message + len, YAML_MESSAGE_LEN - len,
			 "; line %zu has a no-break space behind its colon",
			 yaml_line_at(text, (size_t)(found - text)));
}

/* "file:line: " and the reason; a long path is cut so that the reason has room. */
__attribute__((format(printf, 4, 0))) static int fail_va(const struct yaml_tree *tree, size_t line,
							 char message[YAML_MESSAGE_LEN],
							 const char *format, va_list args)
{
	int n = snprintf(message, YAML_MESSAGE_LEN, "%.256s:%zu: ", tree->path, line);

	vsnprintf(message + n, YAML_MESSAGE_LEN - (size_t)n, format, args);
	yaml_mention_no_break_space(tree->text, message);
	return BM_ECONF;
}

__attribute__((format(printf, 3, 4))) static int fail_at(const struct loader *l, size_t line,
							 const char *format, ...)
{
	va_list args;

	va_start(args, format);
	fail_va(l->tree, line, l->message, format, args);
	va_end(args);
	return BM_ECONF;
}

int yaml_fail(const struct yaml_tree *tree, const struct yaml_value *at,
	      char message[YAML_MESSAGE_LEN], const char *format, ...)
{
	va_list args;

	va_start(args, format);
	fail_va(tree, at->line, message, format, args);
	va_end(args);
	return BM_ECONF;
}

/* What editors and web pages leave in a line, which libyaml does not name; NULL for nothing. */
static const char *yaml_explain_line(const char *text, size_t line)
{
	size_t len;

	for (; line && (text = strchr(text, '\n')); line--)
		text++;
	if (!text)
		return NULL;
	len = strcspn(text, "#\n");
	if (text[strspn(text, " ")] == '\t')
		return "the line is indented with a tab; use spaces";
	if (text[strspn(text, " ")] == '`')
		return "a code fence (```) was copied with the text; remove it";
	if (memmem(text, len, "\u00a0", 2) || memmem(text, len, "\u3000", 3))
		return "the line has a no-break or full-width space; type its spaces again";
	return NULL;
}

static int yaml_fail_encoding(const struct loader *l)
{
	const char *text = l->tree->text;
	const size_t line = yaml_line_at(text, l->parser.problem_offset);

	if (!strncmp(text, "\xff\xfe", 2) || !strncmp(text, "\xfe\xff", 2))
		return fail_at(l, 1,
			       "the file is in UTF-16 (\"Unicode\" in Notepad); save it as UTF-8");
	return fail_at(l, line, "%s; save the file as plain text in UTF-8", l->parser.problem);
}

/* The next event; the caller deletes it. */
static int next_event(struct loader *l, yaml_event_t *event)
{
	const yaml_parser_t *parser = &l->parser;
	const char *cause;

	if (yaml_parser_parse(&l->parser, event))
		return 0;
	if (parser->error == YAML_MEMORY_ERROR)
		return BM_ENOMEM;
	if (parser->error == YAML_READER_ERROR)
		return yaml_fail_encoding(l);
	cause = yaml_explain_line(l->tree->text, parser->problem_mark.line);
	if (cause)
		return fail_at(l, parser->problem_mark.line + 1, "%s", cause);
	return fail_at(l, parser->problem_mark.line + 1, "%s",
		       parser->problem ? parser->problem : "is not valid YAML");
}

static int check_scalar(struct loader *l, const yaml_event_t *event)
{
	size_t line = event->start_mark.line + 1;

	if (event->data.scalar.anchor || event->data.scalar.tag)
		return fail_at(l, line, "anchors and tags are not supported");
	if (memchr(event->data.scalar.value, 0, event->data.scalar.length))
		return fail_at(l, line, "a text holds a NUL");
	return 0;
}

static const char *copy_text(struct loader *l, const yaml_event_t *event)
{
	return arena_strndup(&l->tree->arena, (const char *)event->data.scalar.value,
			     event->data.scalar.length);
}

static int load_value(struct loader *l, const yaml_event_t *event, unsigned depth,
		      struct yaml_value **out);

static int yaml_compare_keys(const void *a, const void *b)
{
	const struct loaded_key *x = a, *y = b;

	if (x->map != y->map)
		return (uintptr_t)x->map < (uintptr_t)y->map ? -1 : 1;
	return strcmp(x->text, y->text);
}

/* The arena owns it. */
static void yaml_leave_key(void *key)
{
	(void)key;
}

static int yaml_add_key(struct loader *l, const struct yaml_value *map, const char *text,
			size_t line)
{
	struct loaded_key **found, *key = arena_alloc(&l->tree->arena, sizeof(*key));
	const char *cause = yaml_explain_line(text, 0);

	if (!key)
		return BM_ENOMEM;
	if (cause && *text & 0x80)
		return fail_at(l, line, "%s", cause);
	*key = (struct loaded_key){map, text, line};
	found = tsearch(key, &l->keys, yaml_compare_keys);
	if (!found)
		return BM_ENOMEM;
	return *found == key ? 0
			     : fail_at(l, line, "\"%.64s\" stands already in line %zu", text,
				       (*found)->line);
}

/* Reads the key that begins an entry of a map. */
static int load_key(struct loader *l, const struct yaml_value *map, const yaml_event_t *event,
		    const char **out)
{
	size_t line = event->start_mark.line + 1;
	int error;

	if (event->type != YAML_SCALAR_EVENT)
		return fail_at(l, line, "a key must be a plain text");
	error = check_scalar(l, event);
	if (error)
		return error;
	*out = copy_text(l, event);
	return *out ? yaml_add_key(l, map, *out, line) : BM_ENOMEM;
}

/* Reads the entries of a list or map up to its end. */
static int load_entries(struct loader *l, struct yaml_value *parent, unsigned depth)
{
	struct yaml_value **link = &parent->first;
	yaml_event_type_t end =
		parent->kind == YAML_MAP ? YAML_MAPPING_END_EVENT : YAML_SEQUENCE_END_EVENT;

	for (;;) {
		struct yaml_value *value = NULL;
		const char *key = NULL;
		unsigned line;
		yaml_event_t event;
		int error = next_event(l, &event);

		if (error)
			return error;
		if (event.type == end) {
			yaml_event_delete(&event);
			return 0;
		}
		line = (unsigned)event.start_mark.line + 1;
		if (parent->kind == YAML_MAP) {
			error = load_key(l, parent, &event, &key);
			yaml_event_delete(&event);
			if (!error)
				error = next_event(l, &event);
			if (error)
				return error;
		}
		error = load_value(l, &event, depth, &value);
		yaml_event_delete(&event);
		if (error || !value)
			return error;
		value->key = key;
		value->line = line;
		*link = value;
		link = &value->next;
	}
}

static int load_value(struct loader *l, const yaml_event_t *event, unsigned depth,
		      struct yaml_value **out)
{
	size_t line = event->start_mark.line + 1;
	struct yaml_value *value;
	int error;

	if (event->type == YAML_ALIAS_EVENT)
		return fail_at(l, line, "aliases are not supported");
	if (depth > MAX_DEPTH)
		return fail_at(l, line, "is nested too deeply");
	value = arena_alloc(&l->tree->arena, sizeof(*value));
	if (!value)
		return BM_ENOMEM;
	value->line = (unsigned)line;
	if (event->type == YAML_SCALAR_EVENT) {
		error = check_scalar(l, event);
		if (error)
			return error;
		value->kind = YAML_SCALAR;
		value->text = copy_text(l, event);
		error = value->text ? 0 : BM_ENOMEM;
	} else {
		/* Both kinds of start hold their anchor and tag at the same place. */
		if (event->data.mapping_start.anchor || event->data.mapping_start.tag)
			return fail_at(l, line, "anchors and tags are not supported");
		value->kind = event->type == YAML_MAPPING_START_EVENT ? YAML_MAP : YAML_LIST;
		error = load_entries(l, value, depth + 1);
	}
	*out = value;
	return error;
}

/* Reads events up to one that begins a value or ends the stream. */
static int skip_to_value(struct loader *l, yaml_event_t *event)
{
	for (;;) {
		int error = next_event(l, event);

		if (error || (event->type != YAML_STREAM_START_EVENT &&
			      event->type != YAML_DOCUMENT_START_EVENT &&
			      event->type != YAML_DOCUMENT_END_EVENT))
			return error;
		yaml_event_delete(event);
	}
}

static int load_document(struct loader *l)
{
	yaml_event_t event;
	int error = skip_to_value(l, &event);

	if (error)
		return error;
	if (event.type == YAML_STREAM_END_EVENT)
		error = fail_at(l, 1, "the file is empty");
	else if (event.type != YAML_MAPPING_START_EVENT)
		error = fail_at(l, event.start_mark.line + 1,
				"the file must begin with a name and a colon");
	else
		error = load_value(l, &event, 0, &l->tree->root);
	yaml_event_delete(&event);
	if (error)
		return error;
	error = skip_to_value(l, &event);
	if (error)
		return error;
	if (event.type != YAML_STREAM_END_EVENT)
		error = fail_at(l, event.start_mark.line + 1, "a second document begins here");
	yaml_event_delete(&event);
	return error;
}

static int load_bytes(struct yaml_tree *tree, const uint8_t *data, size_t len, char *message)
{
	struct loader l = {.tree = tree, .message = message};
	int error;

	if (!yaml_parser_initialize(&l.parser))
		return BM_ENOMEM;
	/* libyaml would count a byte order mark as indentation. */
	if (len >= 3 && !memcmp(data, "\xef\xbb\xbf", 3)) {
		data += 3;
		len -= 3;
	}
	yaml_parser_set_encoding(&l.parser, YAML_UTF8_ENCODING);
	yaml_parser_set_input_string(&l.parser, data, len);
	error = load_document(&l);
	tdestroy(l.keys, yaml_leave_key);
	yaml_parser_delete(&l.parser);
	return error;
}

int yaml_tree_parse(const char *name, struct bytes text, struct yaml_tree **out,
		    char message[YAML_MESSAGE_LEN])
{
	struct yaml_tree *tree = calloc(1, sizeof(*tree));
	int error = BM_ENOMEM;

	message[0] = '\0';
	if (tree) {
		arena_init(&tree->arena, MAX_MEMORY);
		tree->path = strdup(name);
		tree->text = arena_strndup(&tree->arena, (const char *)text.data, text.len);
		if (tree->path && tree->text)
			error = load_bytes(tree, text.data, text.len, message);
	}
	if (!error) {
		*out = tree;
		return 0;
	}
	if (error == BM_ENOMEM)
		snprintf(message, YAML_MESSAGE_LEN, "%s: %s", name, bm_error_text(error));
	if (tree)
		yaml_tree_close(tree);
	return error;
}

int yaml_tree_open(const char *path, struct yaml_tree **out, char message[YAML_MESSAGE_LEN])
{
	uint8_t *data = NULL;
	size_t len = 0;
	int error = file_read(path, YAML_MAX_BYTES, &data, &len);

	if (error) {
		snprintf(message, YAML_MESSAGE_LEN, "%s: cannot be read: %s", path,
			 error == BM_ENOMEM ? bm_error_text(error) : input_strerror(errno));
		return error == BM_ENOMEM ? error : BM_ECONF;
	}
	error = yaml_tree_parse(path, (struct bytes){data, len}, out, message);
	free(data);
	return error;
}

void yaml_tree_close(struct yaml_tree *tree)
{
	arena_deinit(&tree->arena);
	free(tree->path);
	free(tree);
}

const struct yaml_value *yaml_tree_root(const struct yaml_tree *tree)
{
	return tree->root;
}

const struct yaml_value *yaml_find(const struct yaml_value *map, const char *key)
{
	const struct yaml_value *value = map && map->kind == YAML_MAP ? map->first : NULL;

	while (value && strcmp(value->key, key) != 0)
		value = value->next;
	return value;
}

const char *yaml_find_text(const struct yaml_value *map, const char *key)
{
	const struct yaml_value *value = yaml_find(map, key);

	return value && value->text ? value->text : "";
}

const char *yaml_tree_text(const struct yaml_tree *tree)
{
	return tree->text;
}
