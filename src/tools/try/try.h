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

struct trial {
	char folder[PATH_MAX];
	char pack[NAME_MAX + 1];         /* as in "sface-1.0.0" */
	char secret[TRY_SECRET_LEN + 1]; /* the page's, new at each start */
	struct launch_daemon daemon;
};

/* folder.c */
/* Makes, enters and locks the folder; NULL is the default one. *is_running: it is locked already.
 */
int folder_enter(struct trial *trial, const char *path, bool *is_running) BM_MUST_CHECK;
/* Makes the keys and certificates that are missing. */
int folder_make_keys(void) BM_MUST_CHECK;
/* Fetches a pack, unless the folder has one. name and source may be NULL. */
int folder_choose_pack(struct trial *trial, const char *name, const char *source) BM_MUST_CHECK;

/* rates.c */
/* Writes the policy, which has three purposes for each target rate. */
int rates_write_policy(void) BM_MUST_CHECK;
/* Returns the rates and their purposes for the page, or NULL without memory. */
json_t *rates_describe(void);

/* samples.c */
/* Returns a program for each client, with the lines in it that connect to this trial, or NULL. */
json_t *samples_describe(const struct trial *trial);

/* welcome.c */
/* Prints how to reach the trial, and opens its page if a browser is wanted. */
int welcome_show(const json_t *about, bool is_running, bool wants_browser) BM_MUST_CHECK;

#endif
