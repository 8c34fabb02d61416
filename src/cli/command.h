/*
 * The tables of commands and options, which `make generated` writes from commands.yaml.
 */
#ifndef CLI_COMMAND_H
#define CLI_COMMAND_H

#include <argp.h>
#include <stdbool.h>

#include "base/conf/yaml.h"
#include "cli.h"

enum option_kind {
	OPTION_KIND_FLAG,
	OPTION_KIND_TEXT,
	OPTION_KIND_LIST,
	OPTION_KIND_TIME,
	OPTION_KIND_END, /* a time in the future */
	OPTION_KIND_COUNT,
	OPTION_KIND_DAYS,
	OPTION_KIND_NUMBER,
	OPTION_KIND_PLACE,
	OPTION_KIND_MONTH,
	OPTION_KIND_TIMEOUT,
};

/* clang-format off */
#define OPTION_KIND_OF(field) _Generic(((struct options *)0)->field, \
	bool: OPTION_KIND_FLAG, char *: OPTION_KIND_TEXT, const char *: OPTION_KIND_TEXT, \
	struct list: OPTION_KIND_LIST, int64_t: OPTION_KIND_TIME, unsigned: OPTION_KIND_COUNT, \
	uint64_t: OPTION_KIND_NUMBER)
/* clang-format on */

/* How an option's value is read, and where in struct options it goes. */
struct option_field {
	const char *name;
	enum option_kind kind;
	size_t offset;
	unsigned max;     /* of a count */
	const char *bare; /* the value of an option that may come without one; else NULL */
};

/* By argp's key, less the first. */
#define OPTION_FIRST_KEY 256
extern const struct option_field option_fields[];
extern const int option_end_key;

#define NEEDS_CONNECTION 1u
#define NEEDS_PURPOSE    2u
#define NEEDS_BOTH       (NEEDS_CONNECTION | NEEDS_PURPOSE)

#define CALL_ARGUMENTS 5

/* A command that is one call of the service. */
struct call {
	struct method method;
	/* The fields that they fill, in order; NULL after the last. */
	const char *arguments[CALL_ARGUMENTS];
	void (*print)(const ProtobufCMessage *reply);
};
int run_call(struct cli *cli);

/* A command: its arguments and options, and the function that runs it. */
struct command {
	const char *name; /* one word, or its group's and its own: "gallery list" */
	const char *args; /* one usage a line */
	const char *summary;
	size_t min_args, max_args;
	unsigned needs;
	const struct argp_option *options;
	int (*run)(struct cli *cli);
	const struct call *call; /* that run_call makes */
	const char *examples;    /* a command line each, without "biomatch" */
	const char *purpose;     /* sent if the user names none; the service then chooses */
	const char *topic;       /* its heading in the help */
};

/* Commands of several words have their first in common. */
struct command_group {
	const char *name, *summary;
};

/* A word that people try as a command, and a command line that does what they may mean. */
struct command_hint {
	const char *word, *line, *summary;
};

/* Each ends with a row without a name. */
extern const struct command_group command_groups[];
extern const struct command_hint command_hints[];
extern const char *const command_words[]; /* the first words, and then those of the hints */
extern const struct command commands[];
extern const struct argp_option common_options[], connect_options[], purpose_options[];

/*
 * options.c: fills in what the command line says; does not return where it is wrong. The arena gets
 * the lists of arguments and of repeated options.
 */
void options_parse(const struct command *command, int argc, char **argv, struct arena *arena,
		   struct options *out);

/* profile.c: fills in what o does not say yet. BM_ECONF, BM_ENOMEM, with a message. */
int profile_read(struct options *o, char message[YAML_MESSAGE_LEN]) BM_MUST_CHECK;

/* help.c */
/* The command that argv names, and how many words that took; NULL for none. */
const struct command *command_find(int argc, char **argv, int *words);
/* Answers a command line that names no command: help, or what may have been meant. An exit code. */
int help_answer(int argc, char **argv);

/* outputs.c: fails if the command could not write its files. Returns an exit code. */
int outputs_check(const struct command *command, const struct cli *cli) BM_MUST_CHECK;

#endif
