/*
 * A private daemon for one user, as `biomatch try` and `biomatch evaluate` start it. Its keys,
 * configuration and log are in the working directory. The caller puts policy.yaml and the link
 * `pack` there.
 *
 * Thread: the main one, unless a function says otherwise.
 * Errors: a function that fails has printed why, by launch_fail.
 * Owns: the child processes, which end with the thread that started them.
 */
#ifndef CLI_LAUNCH_LAUNCH_H
#define CLI_LAUNCH_LAUNCH_H

#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "biomatch/client.h"

#define LAUNCH_HOST       "127.0.0.1"
#define LAUNCH_TIMEOUT_MS 180000
#define LAUNCH_DAYS       "--days=3650"
/* This variable names the folder of `try --policy` to its command. */
#define LAUNCH_TRIAL "BIOMATCH_TRIAL"

struct launch_daemon {
	const char *folder; /* errors name the log in it; NULL if the folder will be removed */
	char target[32];    /* the daemon's address */
	pid_t pid;          /* 0 if it does not run */
	unsigned port;      /* is used if it is free; 0 for the last start's, or any */
};

/* say.c */
extern const char *launch_command; /* begins each error, as in "biomatch try" */
extern bool launch_json;
/* Prints what failed, as text or as JSON. Returns BM_EIO. */
int launch_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Prints a line about the progress, apart from any JSON. */
void launch_say(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* child.c; any thread */
/* Finds another program of the project, in this build or installation. */
int child_locate(const char *name, char path[PATH_MAX]) BM_MUST_CHECK;
/* Starts such a program with these descriptors as its standard input, output and error. */
int child_start(const char *const argv[], const int fds[3], pid_t *out) BM_MUST_CHECK;
/* Runs it for the first line of its output, and prints its errors. True if its status is 0. */
bool child_ask(const char *const argv[], char line[PATH_MAX]) BM_MUST_CHECK;
/*
 * Decodes a picture in the sandbox, to a BMP whose longer side has at most `side` pixels. The
 * caller frees *bmp. Returns BM_EIMGCORRUPT or BM_ENOMEM without printing.
 */
int child_preview(struct bytes picture, unsigned side, char **bmp, size_t *len) BM_MUST_CHECK;

/* files.c */
/* Makes a private folder in TMPDIR, as mkdtemp does, and returns its absolute path. */
int launch_make_folder(const char *pattern, char out[PATH_MAX]) BM_MUST_CHECK;
/* Removes a file or a whole folder, if it exists. Returns false with errno, without printing. */
bool launch_remove(const char *path) BM_MUST_CHECK;
/* Makes the keys that are missing. lane.pem is for the class and the deployment "trial". */
int launch_make_keys(void) BM_MUST_CHECK;
/* Finds or fetches a pack, and returns its directory. name and source may be NULL. */
int launch_fetch_pack(const char *name, const char *source, char dir[PATH_MAX]) BM_MUST_CHECK;
/* Replaces a file. */
int launch_write(const char *name, const char *format, ...) BM_MUST_CHECK
	__attribute__((format(printf, 2, 3)));

/* biomatchd.c */
/* Makes the store with the policy's galleries, before the first start. */
int biomatchd_create_store(void) BM_MUST_CHECK;
/* Configures and starts the daemon, and waits until it serves. */
int biomatchd_start(struct launch_daemon *daemon) BM_MUST_CHECK;
/* Fails if the daemon has ended. */
int biomatchd_check(struct launch_daemon *daemon) BM_MUST_CHECK;
int biomatchd_stop(struct launch_daemon *daemon) BM_MUST_CHECK;
/* Returns how to connect with lane.pem. The result borrows from daemon. */
struct biomatch_options biomatchd_client_options(const struct launch_daemon *daemon);
/* Creates a gallery under the purpose "trial", unless it exists. */
int biomatchd_create_gallery(const struct launch_daemon *daemon, const char *name) BM_MUST_CHECK;

#endif
