/*
 * The table of commands. A new command is a row in commands.c, a function that
 * gives the exit code or a struct call, and a paragraph in biomatch(1); an option that only it has
 * is a key here, a row of its options in commands.c and a case in options.c.
 */
#ifndef CLI_COMMAND_H
#define CLI_COMMAND_H

#include <argp.h>
#include <stdbool.h>

#include "base/conf/yaml.h"
#include "cli.h"

enum option_key {
	KEY_TARGET = 256,
	KEY_CERT,
	KEY_KEY,
	KEY_CA,
	KEY_SERVER_NAME,
	KEY_TIMEOUT,
	KEY_PURPOSE,
	KEY_JSON,
	KEY_REQUEST_ID,
	KEY_ENCOUNTER,
	KEY_REPORT,
	KEY_TYPE,
	KEY_SITE,
	KEY_SUBJECT,
	KEY_IMAGE,
	KEY_CAPTURED,
	KEY_EXPIRES,
	KEY_FROM,
	KEY_BEFORE,
	KEY_REFUSE_DUPLICATES,
	KEY_MAX,
	KEY_JOBS,
	KEY_DAYS,
	KEY_ED25519,
	KEY_FIRST,
	KEY_PUBLIC_KEY,
	KEY_CONFIG,
	KEY_REQUEST,
	KEY_PROFILE,
	KEY_SIGNER,
	KEY_OUT,
	KEY_DG1,
	KEY_ANNOTATE,
	KEY_OPERATION,
	KEY_OUTCOME,
	KEY_ENDPOINT,
	KEY_OFFICER,
	KEY_RANK,
	KEY_NOTE,
	KEY_GALLERY,
	KEY_PROBES,
	KEY_DRY_RUN,
	KEY_MONTH,
};

#define NEEDS_CONNECTION 1u
#define NEEDS_PURPOSE    2u
#define NEEDS_BOTH       (NEEDS_CONNECTION | NEEDS_PURPOSE)

/* A command that is one call of the service. */
struct call {
	struct method method;
	const ProtobufCMessageDescriptor *request;
	const char *arguments[5]; /* the fields that they fill, in order; NULL after the last */
	void (*print)(const ProtobufCMessage *reply);
};
int run_call(struct cli *cli);
extern const struct call subject_show, subject_delete, subject_delete_encounter;
extern const struct call subject_merge, encounter_move;
extern const struct call subject_hold, subject_release, subject_holds;
extern const struct call gallery_create, gallery_show, gallery_delete;
extern const struct call retention_run, key_rotate, standby_promote;
extern const struct call model_stage, model_status, model_drop, model_roll_back;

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
};

/* Ends with a row without a name. */
extern const struct command commands[];
extern const struct argp_option common_options[], connect_options[], purpose_options[];

/* options.c: fills in what the command line says; does not return where it is wrong. */
void options_parse(const struct command *command, int argc, char **argv, struct options *out);

/* profile.c: fills in what o does not say yet. BM_ECONF, BM_ENOMEM, with a message. */
int profile_read(struct options *o, char message[YAML_MESSAGE_LEN]) BM_MUST_CHECK;

/* help.c */
/* The command that argv names, and how many words that took; NULL for none. */
const struct command *command_find(int argc, char **argv, int *words);
/* Answers a command line that names no command: help, or what may have been meant. An exit code. */
int help_answer(int argc, char **argv);
/* The one of names, which end with NULL, that is most like word; NULL where none is. */
const char *help_nearest(const char *word, const char *const *names);

#endif
