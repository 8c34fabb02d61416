/* The command line's options: which were given, what they say, and what is wrong with them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memstream.h"
#include "base/parse.h"
#include "base/repeats.h"
#include "base/short_help.h"
#include "base/text/spelling.h"
#include "command.h"

/* What the parsers of one command line share. */
struct options_parser {
	struct options *options;
	struct repeats repeats;
	struct arena *arena;
};

/* Returns room for all words of the command line. An argument that was left out is NULL in it. */
static char **options_make_room(struct arena *arena, int argc)
{
	char **room = arena_alloc(arena, ((size_t)argc + CALL_ARGUMENTS) * sizeof(*room));

	if (!room) {
		fprintf(stderr, "biomatch: %s\n", bm_error_text(BM_ENOMEM));
		exit(EXIT_LOCAL);
	}
	return room;
}

static void options_parse_time(struct argp_state *state, const struct option_field *option,
			       const char *arg, int64_t *out)
{
	if (time_parse(arg, option->kind == OPTION_KIND_END, out))
		argp_error(state,
			   "--%s: \"%s\" is not a time, as in 2024-05-31, 2024-05-31T13:45:00Z, "
			   "2024-05-31T21:45+08:00, or +6h and -2d from now",
			   option->name, arg);
}

static void options_parse_month(struct argp_state *state, char *arg, char **out)
{
	char first[16];
	int64_t at;

	snprintf(first, sizeof(first), "%s-01", arg);
	if (strlen(arg) != strlen("2026-11") || arg[4] != '-' || time_parse(first, false, &at))
		argp_error(state, "--month: \"%s\" is not a month, as in 2026-11", arg);
	else
		*out = arg;
}

static void options_parse_number(struct argp_state *state, const char *option, const char *arg,
				 unsigned max, unsigned *out)
{
	uint64_t number;

	if (parse_uint(arg, 1, max, &number))
		argp_error(state, "--%s: \"%s\" is not a number from 1 to %u", option, arg, max);
	else
		*out = (unsigned)number;
}

/* A number, or the place at which `duplicates` has stopped. */
static void options_parse_place(struct argp_state *state, char *arg, struct options *o)
{
	char *dot = strchr(arg, '.');
	int error = parse_uint(dot ? dot + 1 : arg, 1, UINT64_MAX, &o->first);

	if (!error && dot) {
		*dot = '\0';
		error = parse_uint(arg, 1, UINT32_MAX, &o->first_set);
		*dot = '.';
	}
	if (error)
		argp_error(state, "--first: \"%s\" is not a number from 1", arg);
}

/* A value counts once, except a file that is given as several frames. */
static void options_parse_list(struct argp_state *state, char *arg, const struct options *o,
			       struct list *list)
{
	const struct options_parser *parser = state->input;

	for (size_t i = 0; list != &o->images && i < list->n; i++) {
		if (!strcmp(list->items[i], arg))
			return;
	}
	if (!list->items)
		list->items = options_make_room(parser->arena, state->argc);
	list->items[list->n++] = arg;
}

static void options_parse_timeout(struct argp_state *state, const char *option, const char *arg,
				  uint32_t *out)
{
	uint64_t ms;

	if (parse_duration_ms(arg, 1, 3600000, &ms))
		argp_error(state,
			   "--%s: \"%s\" is not a duration from 1ms to 1h, as in 500ms or 30s",
			   option, arg);
	else
		*out = (uint32_t)ms;
}

static void options_parse_days(struct argp_state *state, const struct option_field *option,
			       char *arg, unsigned *out)
{
	uint64_t ms;

	if (parse_duration_ms(arg, CLOCK_DAY_MS, option->max * CLOCK_DAY_MS, &ms) ||
	    ms % CLOCK_DAY_MS)
		options_parse_number(state, option->name, arg, option->max, out);
	else
		*out = (unsigned)(ms / CLOCK_DAY_MS);
}

static void options_parse_value(const struct option_field *option, char *arg,
				struct argp_state *state, struct options *o)
{
	void *field = (char *)o + option->offset;

	switch (option->kind) {
	case OPTION_KIND_FLAG:
		*(bool *)field = true;
		break;
	case OPTION_KIND_TEXT:
		memcpy(field, &arg, sizeof(arg));
		break;
	case OPTION_KIND_LIST:
		options_parse_list(state, arg, o, field);
		break;
	case OPTION_KIND_TIME:
	case OPTION_KIND_END:
		options_parse_time(state, option, arg, field);
		break;
	case OPTION_KIND_COUNT:
		options_parse_number(state, option->name, arg, option->max, field);
		break;
	case OPTION_KIND_DAYS:
		options_parse_days(state, option, arg, field);
		break;
	case OPTION_KIND_NUMBER:
		if (parse_uint(arg, 1, UINT64_MAX, field))
			argp_error(state, "--%s: \"%s\" is not a number from 1", option->name, arg);
		break;
	case OPTION_KIND_PLACE:
		options_parse_place(state, arg, o);
		break;
	case OPTION_KIND_MONTH:
		options_parse_month(state, arg, field);
		break;
	case OPTION_KIND_TIMEOUT:
		options_parse_timeout(state, option->name, arg, field);
		break;
	}
}

static bool options_table_has(const struct argp_option *table, int key)
{
	for (; table->name || table->doc; table++) {
		if (table->key == key)
			return true;
	}
	return false;
}

/* A setting says how to reach the service, or how fast to work. It names no input and no output. */
static bool options_is_setting(const struct option_field *option, int key)
{
	return options_table_has(connect_options, key) || options_table_has(purpose_options, key) ||
	       option->offset == offsetof(struct options, config) ||
	       option->kind == OPTION_KIND_COUNT || option->kind == OPTION_KIND_DAYS ||
	       option->kind == OPTION_KIND_TIMEOUT;
}

static error_t options_parse_option(int key, char *arg, struct argp_state *state)
{
	struct options_parser *parser = state->input;
	const struct option_field *option;

	if (key < OPTION_FIRST_KEY || key >= option_end_key)
		return ARGP_ERR_UNKNOWN;
	option = &option_fields[key - OPTION_FIRST_KEY];
	arg = arg ?: (char *)(uintptr_t)option->bare;
	options_parse_value(option, arg, state, parser->options);
	if (option->kind != OPTION_KIND_FLAG && option->kind != OPTION_KIND_LIST)
		repeats_note(&parser->repeats, state, option->name, arg,
			     options_is_setting(option, key));
	return 0;
}

#define CHILDREN 3

static const struct argp no_argp;
static const struct argp common_argp = {
	common_options, options_parse_option, NULL, NULL, short_help_children, NULL, NULL};
static const struct argp connect_argp = {
	connect_options, options_parse_option, NULL, NULL, NULL, NULL, NULL};
static const struct argp purpose_argp = {
	purpose_options, options_parse_option, NULL, NULL, NULL, NULL, NULL};

/* argp does not pass the input to child parsers by itself. */
static error_t options_parse_command(int key, char *arg, struct argp_state *state)
{
	struct options *o = ((struct options_parser *)state->input)->options;

	if (key == ARGP_KEY_ARG) {
		o->args[o->n_args++] = arg;
		return 0;
	}
	if (key == ARGP_KEY_INIT) {
		for (size_t i = 0; i < CHILDREN; i++)
			state->child_inputs[i] = state->input;
		return 0;
	}
	return options_parse_option(key, arg, state);
}

/* What a command needs and was not given. */
static const char *options_option_missing(const struct command *command, const struct options *o)
{
	if (o->first_set && command->run != run_duplicates)
		return "--first needs a whole number";
	if (o->lists.n > 1 && command->run != run_expect)
		return "--list is given twice; run the command for each list";
	if (o->signers.n > 1 && command->run != run_csca_import)
		return "--signer is given twice; give the one CA that signs";
	_Static_assert(CLI_MAX_FRAMES == 5, "as the message says");
	if (o->images.n >= CLI_MAX_FRAMES)
		return "a capture has at most 5 frames; give --image at most 4 times";
	if (o->first && o->resume)
		return "give --first or --resume, not both";
	if (o->first && o->open_cases)
		return "--open-cases needs the pairs of a whole search; use --resume in place of "
		       "--first";
	if (o->dry_run && !o->open_cases && command->run == run_duplicates)
		return "--dry-run needs --open-cases; without that option, the search changes "
		       "nothing";
	if (o->all && o->n_args)
		return "--all finds this machine's files itself; leave out FILE";
	if (command->needs & NEEDS_CONNECTION && !o->all) {
		if (!o->target)
			return "where is the service? Give --target=HOST:PORT, BIOMATCH_TARGET or "
			       "a profile.\nIf you have no service yet, 'biomatch try' starts one, "
			       "and prints these settings.";
		if (!o->certificate)
			return "which certificate is this endpoint's? Give --cert=FILE, "
			       "BIOMATCH_CERT or a profile";
		if (!o->private_key)
			return "where is the certificate's key? Give --key=FILE, BIOMATCH_KEY or a "
			       "profile";
		if (!o->ca)
			return "which CA signed the service's certificate? Give --ca=FILE, "
			       "BIOMATCH_CA or a profile";
	}
	return NULL;
}

static void options_fail_usage(const char *name, const char *wrong)
{
	fprintf(stderr, "%s: %s\nTry '%s --help'.\n", name, wrong, name);
	exit(EXIT_USAGE);
}

/* "it needs GALLERY SUBJECT FILE, or GALLERY FOLDER" */
static void options_fail_arguments(const struct command *command, const char *name,
				   const char *wrong)
{
	char text[512];
	int n = snprintf(text, sizeof(text), "%s; it takes %s", wrong,
			 *command->args ? "" : "none");

	for (const char *p = command->args; *p && n < (int)sizeof(text) - 8; p++) {
		if (*p == '\n')
			n += snprintf(text + n, sizeof(text) - (size_t)n, ", or ");
		else
			text[n++] = *p;
	}
	text[n] = '\0';
	options_fail_usage(name, text);
}

#define MAX_NAMES 64

/* The long names of a command's options, ending with NULL. */
static void options_list_names(const struct argp_option *const *tables,
			       const char *names[MAX_NAMES])
{
	size_t n = 0;

	names[n++] = "help";
	names[n++] = "usage";
	for (; *tables; tables++) {
		for (const struct argp_option *o = *tables; o->name || o->doc; o++) {
			if (o->name && n < MAX_NAMES - 1)
				names[n++] = o->name;
		}
	}
	names[n] = NULL;
}

static bool options_name_begins(const char *const *names, const char *start, size_t len)
{
	for (; *names; names++) {
		if (!strncmp(*names, start, len))
			return true;
	}
	return false;
}

/* An option that the command has not: getopt would not say which may have been meant. */
static void options_check_names(const char *command, int argc, char **argv,
				const char *const *names)
{
	for (int i = 1; i < argc && strcmp(argv[i], "--"); i++) {
		char given[64], wrong[256];
		const char *nearest;
		size_t len;

		if (strncmp(argv[i], "--", 2))
			continue;
		len = strcspn(argv[i] + 2, "=");
		if (len >= sizeof(given) || options_name_begins(names, argv[i] + 2, len))
			continue;
		snprintf(given, sizeof(given), "%.*s", (int)len, argv[i] + 2);
		nearest = spelling_nearest(given, names);
		snprintf(wrong, sizeof(wrong),
			 nearest ? "it has no option --%s; did you mean --%s?"
				 : "it has no option --%s",
			 given, nearest);
		options_fail_usage(command, wrong);
	}
}

/* The summary, and the examples as argp prints them behind the options. */
static char *options_make_doc(const struct command *command)
{
	char *doc = NULL;
	size_t len;
	FILE *out = memstream_open(&doc, &len);

	if (!out)
		return NULL;
	fprintf(out, "%s\vExamples:\n", command->summary);
	for (const char *p = command->examples; *p;) {
		size_t line = strcspn(p, "\n");

		fprintf(out, "  biomatch %.*s\n", (int)line, p);
		p += line + (p[line] == '\n');
	}
	return fclose(out) ? NULL : doc;
}

void options_parse(const struct command *command, int argc, char **argv, struct arena *arena,
		   struct options *o)
{
	const bool purpose = command->needs & NEEDS_PURPOSE;
	const bool connection = command->needs & NEEDS_CONNECTION;
	const struct argp_child children[CHILDREN + 1] = {
		{&common_argp, 0, NULL, 0},
		{purpose ? &purpose_argp : &no_argp, 0, NULL, 0},
		{connection ? &connect_argp : &no_argp, 0, NULL, 0},
		{0},
	};
	const struct argp_option *const tables[] = {
		command->options, common_options, purpose ? purpose_options : common_options,
		connection ? connect_options : common_options, NULL};
	char *doc = options_make_doc(command);
	/* glibc leaks memory when it prints the help for an empty table of options. */
	const struct argp argp = {.options = command->options->name ? command->options : NULL,
				  .parser = options_parse_command,
				  .args_doc = command->args,
				  .doc = doc,
				  .children = children};
	struct options_parser parser = {.options = o, .arena = arena};
	const char *names[MAX_NAMES], *missing;
	char name[64], message[YAML_MESSAGE_LEN];

	snprintf(name, sizeof(name), "biomatch %s", command->name);
	options_list_names(tables, names);
	options_check_names(name, argc, argv, names);
	argv[0] = name;
	o->args = options_make_room(arena, argc);
	argp_parse(&argp, argc, argv, 0, NULL, &parser);
	free(doc);
	o->list = o->lists.n ? o->lists.items[0] : NULL;
	o->signer = o->signers.n ? o->signers.items[0] : NULL;
	o->fails_over = command->run == run_walk || command->run == run_door;
	if (o->n_args < command->min_args)
		options_fail_arguments(command, name, "an argument is missing");
	if (o->n_args > command->max_args)
		options_fail_arguments(command, name, "there are too many arguments");
	if (connection && !o->all && profile_read(o, message))
		options_fail_usage(name, message);
	if (purpose && !o->purpose)
		o->purpose = command->purpose;
	missing = options_option_missing(command, o);
	if (missing)
		options_fail_usage(name, missing);
}
