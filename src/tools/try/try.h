/*
 * biomatch-try: a private service with a page (docs/try.md).
 *
 * Thread: the main one, unless a function says otherwise.
 * Errors: a function that fails has printed why, by launch_fail.
 * Once folder_enter has returned, the trial's folder is the working directory.
 */
#ifndef TOOLS_TRY_TRY_H
#define TOOLS_TRY_TRY_H

#include <event2/buffer.h>
#include <jansson.h>
#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "cli/launch/launch.h"

#define TRY_SECRET_LEN 32
#define TRY_DESK       "/officers" /* the paths of the officers' page and its calls begin so */
#define TRY_COUNT(a)   (sizeof(a) / sizeof((a)[0]))
#define TRY_CASEWORK   "casework"
/* The exit statuses of biomatch(1). */
#define TRY_EXIT_USAGE 2
#define TRY_EXIT_LOCAL 6
/* These are in the trial's folder. The first describes the running trial to other processes. */
#define TRY_RUNNING   "running.json"
#define TRY_ENDPOINTS "endpoints"
#define TRY_PROFILES  "profiles.json"

struct try_options {
	const char *folder, *pack, *downloads, *policy;
	char *const *command; /* NULL if there is none */
	uint64_t port, service_port;
	bool no_browser, in_container;
};

struct trial {
	char folder[PATH_MAX];
	char pack[NAME_MAX + 1];         /* as in "sface-1.0.0" */
	char secret[TRY_SECRET_LEN + 1]; /* the page's, new at each start */
	struct launch_daemon daemon;
	const char *casework; /* the purpose of the officers' page; NULL if there is no officer */
	/* Only a trial under --policy has these. */
	struct policy *policy;
	json_t *endpoints; /* each certificate's URI, by its name */
	pid_t supervisor;
};

/* supervisor.c */
typedef int try_service(struct trial *trial, const struct try_options *options);
/* Runs serve in a child and a temporary folder. Returns an exit status, in both processes. */
int supervisor_run(struct trial *trial, const struct try_options *options,
		   try_service *serve) BM_MUST_CHECK;
/* Reports from that child that TRY_RUNNING is written and the service answers. */
int supervisor_notify(const struct trial *trial) BM_MUST_CHECK;

/* endpoints.c */
/* Makes the certificates for the trial's policy, and sets its endpoints and casework. */
int endpoints_make(struct trial *trial) BM_MUST_CHECK;
/* The default profile is the administrator's, or else the first. The daemon has to run. */
int endpoints_write_profiles(const struct trial *trial) BM_MUST_CHECK;

/* environment.c */
/* Returns the variables that name the trial, or NULL without memory. */
json_t *environment_describe(const struct trial *trial);
/* Sets them in this process, and removes those of other services. */
int environment_enter(const char *folder, json_t *variables) BM_MUST_CHECK;
/* Prints the lines that do the same in a shell. */
void environment_print(const char *folder, json_t *variables);

/* folder.c */
/* Makes, enters and locks the folder; NULL is the default one. *is_running: it is locked already.
 */
int folder_enter(struct trial *trial, const char *path, bool *is_running) BM_MUST_CHECK;
/* Makes the keys and certificates that are missing. */
int folder_make_keys(void) BM_MUST_CHECK;
/* Links the sample photographs and bin/biomatch, for a user's command. */
int folder_link_tools(void) BM_MUST_CHECK;
/* Fetches a pack, unless the folder has one. name may be an absolute path; both may be NULL. */
int folder_choose_pack(struct trial *trial, const char *name, const char *source) BM_MUST_CHECK;

/* rates.c */
/* Writes the policy, which has two purposes for each target rate. */
int rates_write_policy(void) BM_MUST_CHECK;
/* Returns the rates and their purposes for the page, or NULL without memory. */
json_t *rates_describe(void);

/* samples.c */
/* Returns a program for each client, with the lines in it that connect to this trial, or NULL. */
json_t *samples_describe(const struct trial *trial);
/* Prints a text as one word of a shell. */
void samples_quote_word(FILE *to, const char *text);

/* welcome.c */
/* Prints the addresses of a trial under a policy. */
void welcome_summarise(FILE *to, const json_t *about);
/* Prints how to reach the trial, and opens its page if a browser is wanted. */
int welcome_show(const json_t *about, bool is_running, bool wants_browser) BM_MUST_CHECK;

#endif
