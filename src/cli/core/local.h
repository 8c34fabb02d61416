/* The project's other programs on this machine, and the service. */
#ifndef CLI_LOCAL_H
#define CLI_LOCAL_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "base/conf/yaml.h"
#include "cli/cli.h"

#define LOCAL_MESSAGE 8448 /* room for all faults of a policy */
/* Where packages put the service's configuration. */
#define LOCAL_CONFIG "/etc/biomatchd/biomatchd.yaml"
/* The default of officers.purpose. */
#define LOCAL_CASEWORK "casework"

/* Finds another program of the project, of this build or installed, or prints that it is missing.
 */
bool local_find(const char *name, char path[PATH_MAX]) BM_MUST_CHECK;
/* Runs such a program in place of this one. Returns only after it has printed a failure. */
void local_exec(const char *name, const char *const argv[]);
/* The service's configuration file: --config or the place where packages put it. */
const char *local_config(const struct options *options);
/*
 * Has the daemon check its configuration and all that it names. True when it is good;
 * else message is the last thing that the daemon said.
 */
bool local_check(const char *config, char message[LOCAL_MESSAGE]) BM_MUST_CHECK;
/* The same, and on_line gets each line that the daemon prints. */
typedef void local_on_line(void *ctx, const char *line);
bool local_check_lines(const char *config, local_on_line *on_line, void *ctx,
		       char message[LOCAL_MESSAGE]) BM_MUST_CHECK;
/* The same for another option of biomatchd that does one thing and ends. */
bool local_ask_daemon(const char *option, const char *config,
		      char message[LOCAL_MESSAGE]) BM_MUST_CHECK;
/* Returns an option as the configuration's file has it, or NULL. */
const struct yaml_value *local_option(const struct yaml_tree *config, const char *section,
				      const char *name);
/* Returns the beginning of the next line, or the end of the text. */
const char *local_next_line(const char *text);
/* Returns a text as one word for the shell, in quotes if it needs them. */
const char *local_quote(const char *text, char out[PATH_MAX]);
/* The result is valid until the end of the caller's block. */
#define QUOTED(text) local_quote(text, (char[PATH_MAX]){0})
/* Replaces the text of a file, and keeps its owner and mode. Returns BM_EIO with errno. */
int local_rewrite(const char *path, const char *text) BM_MUST_CHECK;

/* Runs a program of the system, which prints nothing. True when it ends with 0. */
bool local_run(const char *const argv[]) BM_MUST_CHECK;
/* The daemon that has this store open; 0 where there is none. */
pid_t local_daemon(const char *store);

#endif
