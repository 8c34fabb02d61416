#include "table.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/input.h"
#include "base/keysource.h"
#include "base/log.h"
#include "base/parse.h"
#include "base/pkcs11_uri.h"

/* What an option's value is, and where it stands. */
struct value {
	const struct conf_option *option;
	const struct yaml_value *at; /* the root for what the file does not say */
	const char *text;
};

static void *field_of(const struct conf_table *l, const struct conf_option *option)
{
	return (char *)l->values + option->offset;
}

__attribute__((format(printf, 3, 4))) static int
fail_value(const struct conf_table *l, const struct value *v, const char *format, ...)
{
	char reason[YAML_MESSAGE_LEN / 2];
	va_list args;

	va_start(args, format);
	vsnprintf(reason, sizeof(reason), format, args);
	va_end(args);
	return yaml_fail(l->tree, v->at, l->message, "%s.%s: %s", v->option->section,
			 v->option->key, reason);
}

static bool conf_allows_auto(const struct conf_option *option)
{
	return option->min && option->standard && !strcmp(option->standard, "auto");
}

static int fail_range(const struct conf_table *l, const struct value *v, const char *what)
{
	return fail_value(l, v, "\"%.64s\" is not %s%s from %s to %s", v->text,
			  conf_allows_auto(v->option) ? "\"auto\" or " : "", what, v->option->min,
			  v->option->max);
}

static int store_text(const struct conf_table *l, const struct value *v, const char *text)
{
	char **field = field_of(l, v->option);

	*field = strdup(text);
	return *field ? 0 : BM_ENOMEM;
}

static int conf_read_choice(const struct conf_table *l, const struct value *v)
{
	char all[YAML_MESSAGE_LEN / 2] = "";

	for (const char *const *choice = v->option->choices; *choice; choice++) {
		size_t len = strlen(all);

		if (!strcmp(v->text, *choice))
			return store_text(l, v, v->text);
		snprintf(all + len, sizeof(all) - len, "%s\"%s\"", len ? " or " : "", *choice);
	}
	return yaml_fail(l->tree, v->at, l->message, "%s.%s is %s", v->option->section,
			 v->option->key, all);
}

static int read_listen(const struct conf_table *l, const struct value *v)
{
	const char *colon = strrchr(v->text, ':');
	uint64_t port;

	if (strpbrk(v->text, "/ "))
		return fail_value(l, v, "\"%.64s\" must be HOST:PORT, without spaces and not a URL",
				  v->text);
	if (!colon || colon == v->text || parse_uint(colon + 1, 0, 65535, &port))
		return fail_value(l, v, "\"%.64s\" is not HOST:PORT", v->text);
	return store_text(l, v, v->text);
}

/* A path as the process reaches it; the caller frees it. NULL when memory is out. */
static char *resolve(const struct conf_table *l, const struct value *v)
{
	const char *slash = strrchr(l->path, '/');
	char *path;
	int n;

	if (v->text[0] == '/')
		n = asprintf(&path, "%s", v->text);
	else if (slash)
		n = asprintf(&path, "%.*s/%s", (int)(slash - l->path), l->path, v->text);
	else
		n = asprintf(&path, "%s", v->text);
	return n < 0 ? NULL : path;
}

/* 0 or the errno that using the path would give. */
static int check_path(const char *path, enum conf_kind kind)
{
	static const int wanted[] = {
		[CONF_FILE_PATH] = R_OK,
		[CONF_FILE_MAYBE] = R_OK,
		[CONF_PATH_MAYBE] = R_OK,
		[CONF_KEY_PATH] = R_OK,
		[CONF_KEY] = R_OK,
		[CONF_KEY_MAYBE] = R_OK,
		[CONF_DIR_READ] = R_OK | X_OK,
		[CONF_DIR_WRITE] = R_OK | W_OK | X_OK,
		[CONF_PROGRAM] = X_OK,
	};
	bool dir = kind == CONF_DIR_READ || kind == CONF_DIR_WRITE;
	struct stat st;

	if (stat(path, &st))
		return errno;
	if (kind == CONF_PATH_MAYBE && S_ISDIR(st.st_mode))
		return access(path, R_OK | X_OK) ? errno : 0;
	if (dir && !S_ISDIR(st.st_mode))
		return ENOTDIR;
	if (!dir && !S_ISREG(st.st_mode))
		return S_ISDIR(st.st_mode) ? EISDIR : ESPIPE;
	return access(path, wanted[kind]) ? errno : 0;
}

static int read_path(const struct conf_table *l, const struct value *v)
{
	char *path, shown[KEYSOURCE_SHOWN_MAX];
	int error;

	if (!*v->text)
		return fail_value(l, v, "needs a path");
	path = resolve(l, v);
	if (!path)
		return BM_ENOMEM;
	error = check_path(path, v->option->kind);
	if (error == ENOENT && l->schema->may_lack && !strcmp(v->option->key, l->schema->may_lack))
		error = 0;
	if (error) {
		error = fail_value(l, v, "%.160s: %s", keysource_shown(path, shown),
				   input_strerror(error));
		free(path);
		return error;
	}
	*(char **)field_of(l, v->option) = path;
	return 0;
}

/* Only the packages' own configuration gets a key that is stored for their unit. */
static bool conf_finds_stored(const struct conf_table *l, const struct value *v,
			      char name[PATH_MAX])
{
	static const char folder[] = "/etc/biomatchd/";

	snprintf(name, PATH_MAX, KEYFILE_CREDENTIAL "%s", v->text);
	return !strncmp(l->path, folder, strlen(folder)) && keyfile_exists(name);
}

static int conf_read_uri(const struct conf_table *l, const struct value *v)
{
	struct pkcs11_uri uri;
	const int error = pkcs11_uri_parse(v->text, &uri);

	bytes_wipe(&uri, sizeof(uri));
	return error ? fail_value(l, v, "%s", keyfile_fault()) : store_text(l, v, v->text);
}

/* Tokens and credentials are tried when a key is loaded, since not every command needs each key. */
static int conf_read_key(const struct conf_table *l, const struct value *v)
{
	const bool is_usual = v->option->kind == CONF_KEY_PATH && !v->at->key;
	const char *credentials = getenv("CREDENTIALS_DIRECTORY");
	char name[PATH_MAX], *path;
	bool is_missing;

	if (pkcs11_is_uri(v->text))
		return conf_read_uri(l, v);
	if (!keysource_is_path(v->text))
		return store_text(l, v, v->text);
	if (is_usual && keyfile_find_credential(v->text, name))
		return store_text(l, v, name);
	if (is_usual && credentials)
		return fail_value(l, v, "%.100s/%s: %s; the unit loads it from %s or %s.cred",
				  credentials, v->text, strerror(ENOENT), v->text, v->text);
	path = resolve(l, v);
	if (!path)
		return BM_ENOMEM;
	is_missing = access(path, F_OK) && errno == ENOENT;
	if (is_missing && keyfile_has_encrypted(path)) {
		*(char **)field_of(l, v->option) = path;
		return 0;
	}
	free(path);
	if (is_missing && is_usual && conf_finds_stored(l, v, name))
		return store_text(l, v, name);
	return read_path(l, v);
}

static int conf_read_pairs(const struct conf_table *l, const struct value *v)
{
	char **field = field_of(l, v->option);

	if (v->at->kind != YAML_MAP)
		return fail_value(l, v, "needs lines like \"PATTERN\": \"TEXT\" below it");
	for (const struct yaml_value *pair = v->at->first; pair; pair = pair->next) {
		char *longer;

		if (pair->kind != YAML_SCALAR || strpbrk(pair->key, "\t\n") ||
		    strpbrk(pair->text, "\t\n"))
			return fail_value(l, v, "\"%.64s\" needs one line of text", pair->key);
		if (asprintf(&longer, "%s%s\t%s\n", *field ? *field : "", pair->key, pair->text) <
		    0)
			return BM_ENOMEM;
		free(*field);
		*field = longer;
	}
	return 0;
}

/* One word for all, or a mapping of words; what they mean is for their reader to say. */
static int read_rules(const struct conf_table *l, const struct value *v)
{
	static const char letters[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
	char **field = field_of(l, v->option), *text;

	if (v->at->kind == YAML_SCALAR)
		return store_text(l, v, v->text);
	text = strdup("");
	for (const struct yaml_value *rule = v->at->first; text && rule; rule = rule->next) {
		char *longer;

		if (v->at->kind != YAML_MAP || rule->kind != YAML_SCALAR || !*rule->text ||
		    rule->text[strspn(rule->text, letters)] ||
		    rule->key[strspn(rule->key, letters)]) {
			free(text);
			return fail_value(l, v, "needs a word, or a mapping of words");
		}
		if (asprintf(&longer, "%s%s%s=%s", text, *text ? " " : "", rule->key, rule->text) <
		    0)
			longer = NULL;
		free(text);
		text = longer;
	}
	*field = text;
	return text ? 0 : BM_ENOMEM;
}

static int conf_read_count(const struct conf_table *l, const struct value *v)
{
	uint64_t min = strtoull(v->option->min, NULL, 10), max = strtoull(v->option->max, NULL, 10);
	uint64_t n;

	if (parse_uint(v->text, min, max, &n))
		return fail_range(l, v, "a whole number");
	*(unsigned *)field_of(l, v->option) = (unsigned)n;
	return 0;
}

/* For the table's own bounds, which are well formed. */
static uint64_t bound(const char *text, int (*parse)(const char *, uint64_t, uint64_t, uint64_t *))
{
	uint64_t n = 0;

	return parse(text, 0, UINT64_MAX, &n) ? 0 : n;
}

static int read_size(const struct conf_table *l, const struct value *v)
{
	uint64_t *field = field_of(l, v->option);

	if (parse_size(v->text, bound(v->option->min, parse_size),
		       bound(v->option->max, parse_size), field))
		return fail_range(l, v, "a size, as in 512MiB,");
	return 0;
}

static int read_duration(const struct conf_table *l, const struct value *v)
{
	uint64_t ms;

	if (parse_duration_ms(v->text, bound(v->option->min, parse_duration_ms),
			      bound(v->option->max, parse_duration_ms), &ms))
		return fail_range(l, v, "a time, as in 500ms or 5s,");
	*(uint32_t *)field_of(l, v->option) = (uint32_t)ms;
	return 0;
}

static int conf_read_value(const struct conf_table *l, const struct value *v)
{
	if (conf_allows_auto(v->option) && !strcmp(v->text, "auto"))
		return 0;
	if (v->option->choices)
		return conf_read_choice(l, v);
	switch (v->option->kind) {
	case CONF_LISTEN:
	case CONF_LISTEN_MAYBE:
		return read_listen(l, v);
	case CONF_TEXT:
	case CONF_TEXT_MAYBE:
		if (v->option->kind == CONF_TEXT_MAYBE && !*v->text)
			return fail_value(l, v, "needs a text");
		return store_text(l, v, v->text);
	case CONF_RULES:
		return read_rules(l, v);
	case CONF_PAIRS_MAYBE:
		return conf_read_pairs(l, v);
	case CONF_KEY:
	case CONF_KEY_MAYBE:
	case CONF_KEY_PATH:
		return conf_read_key(l, v);
	case CONF_COUNT:
		return conf_read_count(l, v);
	case CONF_SIZE:
		return read_size(l, v);
	case CONF_DURATION:
		return read_duration(l, v);
	case CONF_BOOL:
		if (parse_bool(v->text, field_of(l, v->option)))
			return fail_value(l, v, "\"%.64s\" is neither true nor false", v->text);
		return 0;
	case CONF_LEVEL:
		if (log_level_parse(v->text, field_of(l, v->option)))
			return fail_value(l, v,
					  "\"%.64s\" is not error, warning, notice, info or debug",
					  v->text);
		return 0;
	default:
		return read_path(l, v);
	}
}

/* "store.postgresql" is a section inside another. */
static const struct yaml_value *conf_find_section(const struct yaml_value *root, const char *name)
{
	const char *dot = strchr(name, '.');
	char outer[32];

	if (!dot)
		return yaml_find(root, name);
	snprintf(outer, sizeof(outer), "%.*s", (int)(dot - name), name);
	return yaml_find(yaml_find(root, outer), dot + 1);
}

/* Where the file sets an option, otherwise its root. */
static const struct yaml_value *conf_table_place(const struct conf_table *l, const char *section,
						 const char *key)
{
	const struct yaml_value *root = yaml_tree_root(l->tree);
	const struct yaml_value *at = yaml_find(conf_find_section(root, section), key);

	return at ? at : root;
}

static int load_option(const struct conf_table *l, const struct conf_option *option)
{
	const struct yaml_value *at = conf_table_place(l, option->section, option->key);
	struct value v = {option, at, at->key ? at->text : option->standard};
	bool is_single = !at->key || at->kind == YAML_SCALAR;

	if (!at->key && (option->kind == CONF_FILE_MAYBE || option->kind == CONF_PATH_MAYBE ||
			 option->kind == CONF_TEXT_MAYBE || option->kind == CONF_LISTEN_MAYBE ||
			 option->kind == CONF_KEY_MAYBE || option->kind == CONF_PAIRS_MAYBE ||
			 option->kind == CONF_RULES))
		return 0;
	if (!is_single && option->kind != CONF_RULES && option->kind != CONF_PAIRS_MAYBE)
		return fail_value(l, &v, "needs a single value");
	if (is_single && !v.text)
		return fail_value(l, &v, "has no default and must be set");
	return conf_read_value(l, &v);
}

/* Whether the table has a section, or with a key that option of it. */
static bool conf_has(const struct conf_table *l, const char *section, const char *key)
{
	for (const struct conf_option *o = l->schema->options; o->section; o++) {
		if (!strcmp(o->section, section) && (!key || !strcmp(o->key, key)))
			return true;
	}
	return false;
}

/* Adds a line to the message. If the last one does not fit, "..." shows that there are more. */
static void conf_add_fault(const struct conf_table *l, const char *line)
{
	static const char more[] = "\n  ...";
	const size_t len = strlen(l->message);

	if (!len)
		snprintf(l->message, l->room, "%s", line);
	else if (len + strlen("\n  ") + strlen(line) + sizeof(more) <= l->room)
		snprintf(l->message + len, l->room - len, "\n  %s", line);
	else if (len < strlen(more) || strcmp(l->message + len - strlen(more), more) != 0)
		snprintf(l->message + len, l->room - len, "%s", more);
}

/* Every section and key must be one of the table's. All others are listed. name is NULL at the
 * root. */
static int conf_check_keys(const struct conf_table *l, const struct yaml_value *map,
			   const char *name)
{
	char inner[128], line[YAML_MESSAGE_LEN];
	int error = 0;

	if (map->kind != YAML_MAP && !(map->kind == YAML_SCALAR && !*map->text)) {
		error = yaml_fail(l->tree, map, line, "section \"%s\" needs options below it",
				  name);
		conf_add_fault(l, line);
		return error;
	}
	for (const struct yaml_value *v = map->first; v; v = v->next) {
		snprintf(inner, sizeof(inner), "%s%s%s", name ?: "", name ? "." : "", v->key);
		if (conf_has(l, inner, NULL) && !strchr(v->key, '.')) {
			const int fault = conf_check_keys(l, v, inner);

			if (fault)
				error = fault;
		} else if (!name) {
			error = yaml_fail(l->tree, v, line, "there is no section \"%.64s\"",
					  v->key);
			conf_add_fault(l, line);
		} else if (!conf_has(l, name, v->key)) {
			error = yaml_fail(l->tree, v, line,
					  "section \"%s\" has no option \"%.64s\"", name, v->key);
			conf_add_fault(l, line);
		}
	}
	return error;
}

static int conf_table_fill(struct conf_table *l)
{
	int error;

	l->values = calloc(1, l->schema->size);
	error = l->values ? yaml_tree_open(l->path, &l->tree, l->message) : BM_ENOMEM;
	if (!error)
		error = conf_check_keys(l, yaml_tree_root(l->tree), NULL);
	for (size_t i = 0; !error && l->schema->options[i].section; i++)
		error = load_option(l, &l->schema->options[i]);
	if (!error)
		error = l->schema->check(l);
	if (l->tree)
		yaml_tree_close(l->tree);
	return error;
}

int conf_table_read(const struct conf_schema *schema, const char *path, void **values,
		    char *message, size_t room)
{
	struct conf_table table = {
		.schema = schema, .path = path, .message = message, .room = room};
	int error;

	message[0] = '\0';
	error = conf_table_fill(&table);
	if (!error) {
		*values = table.values;
		return 0;
	}
	if (error == BM_ENOMEM)
		snprintf(message, YAML_MESSAGE_LEN, "%s: %s", path, bm_error_text(error));
	if (table.values)
		conf_table_free(schema, table.values);
	return error;
}

void conf_table_free(const struct conf_schema *schema, void *values)
{
	for (size_t i = 0; schema->options[i].section; i++) {
		switch (schema->options[i].kind) {
		case CONF_COUNT:
		case CONF_SIZE:
		case CONF_DURATION:
		case CONF_BOOL:
		case CONF_LEVEL:
			break;
		default:
			free(*(char **)(void *)((char *)values + schema->options[i].offset));
		}
	}
	free(values);
}

int conf_refuse(const struct conf_table *l, const char *section, const char *key,
		const char *format, ...)
{
	char reason[YAML_MESSAGE_LEN / 2];
	va_list args;

	va_start(args, format);
	vsnprintf(reason, sizeof(reason), format, args);
	va_end(args);
	return yaml_fail(l->tree, conf_table_place(l, section, key), l->message, "%s", reason);
}
