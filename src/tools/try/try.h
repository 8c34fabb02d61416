/*
 * biomatch-try: a private service with a page (docs/try.md).
 *
 * Thread: the main one, unless a function says otherwise.
 * Errors: a function that fails has printed why, by try_fail.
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
#include "biomatch/error.h"

#define TRY_HOST       "127.0.0.1"
#define TRY_SECRET_LEN 32
#define TRY_DESK       "/officers" /* the paths of the officers' page and its calls begin so */
#define TRY_COUNT(a)   (sizeof(a) / sizeof((a)[0]))

struct trial {
	char folder[PATH_MAX];
	char pack[NAME_MAX + 1];         /* as in "sface-1.0.0" */
	char target[32];                 /* the daemon's address */
	char secret[TRY_SECRET_LEN + 1]; /* the page's, new at each start */
	pid_t daemon;                    /* 0 if it does not run */
};

/* say.c */
extern bool try_json;
/* Prints what failed, as text or as JSON. Returns BM_EIO. */
int try_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Prints a line about the progress, apart from any JSON. */
void try_say(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* child.c; any thread */
/* Finds another program of the project, in this build or installation. */
int child_locate(const char *name, char path[PATH_MAX]) BM_MUST_CHECK;
/*
 * Starts such a program with these descriptors as its standard input, output and error. It is
 * killed when the calling thread ends.
 */
int child_start(const char *const argv[], const int fds[3], pid_t *out) BM_MUST_CHECK;
/* Runs it to its end and appends its output. True if its status is 0. */
bool child_run(const char *const argv[], int input, int errors,
	       struct evbuffer *output) BM_MUST_CHECK;
/* The same without input, for the first line of the output. Errors and warnings are printed. */
bool child_ask(const char *const argv[], char line[PATH_MAX]) BM_MUST_CHECK;

/* folder.c */
/* Makes, enters and locks the folder; NULL is the default one. *is_running: it is locked already.
 */
int folder_enter(struct trial *trial, const char *path, bool *is_running) BM_MUST_CHECK;
/* Makes the keys and certificates that are missing. */
int folder_make_keys(void) BM_MUST_CHECK;
/* Fetches a pack, unless the folder has one. name and source may be NULL. */
int folder_choose_pack(struct trial *trial, const char *name, const char *source) BM_MUST_CHECK;
/* Replaces a file in the folder. */
int folder_write(const char *name, const char *format, ...) BM_MUST_CHECK
	__attribute__((format(printf, 2, 3)));

/* rates.c */
/* Writes the policy, which has three purposes for each target rate. */
int rates_write_policy(void) BM_MUST_CHECK;
/* Returns the rates and their purposes for the page, or NULL without memory. */
json_t *rates_describe(void);

/* biomatchd.c */
/* Configures and starts the daemon, and waits until it serves the gallery "trial". */
int biomatchd_start(struct trial *trial) BM_MUST_CHECK;
/* Fails if the daemon has ended. */
int biomatchd_check(struct trial *trial) BM_MUST_CHECK;
int biomatchd_stop(struct trial *trial) BM_MUST_CHECK;

/* samples.c */
/* Returns a program for each client, with the lines in it that connect to this trial, or NULL. */
json_t *samples_describe(const struct trial *trial);

/* welcome.c */
/* Prints how to reach the trial, and opens its page if a browser is wanted. */
int welcome_show(const json_t *about, bool is_running, bool wants_browser) BM_MUST_CHECK;

#endif
