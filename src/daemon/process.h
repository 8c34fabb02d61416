/*
 * What the daemon makes of its process before anything else: nothing inherited,
 * nothing dumped, nobody else's files readable.
 *
 * Thread: main, before there are others.
 */
#ifndef DAEMON_PROCESS_H
#define DAEMON_PROCESS_H

#include <signal.h>

#include "biomatch/error.h"

/*
 * Confines the process and takes the signals that process_signals names out of
 * delivery, for every thread to come.
 */
void process_harden(void);
/* Afterwards nothing can read from whoever started the program. Call it before any thread starts.
 */
void process_drop_input(void);
/* SIGTERM, SIGINT and SIGHUP: what the main thread waits for. */
void process_signals(sigset_t *set);
/*
 * Root becomes the user who owns a directory, for good. Nothing changes for others, or where there
 * is no such directory. -1 with errno.
 */
int process_become_owner(const char *dir) BM_MUST_CHECK;
/*
 * The same, but that it still opens all files, as root does: keys, which are root's alone, and
 * backups, wherever they are. What it makes in the directory belongs to the owner.
 */
int process_work_as_owner(const char *dir) BM_MUST_CHECK;
/* "fd:N" for the one socket that systemd passed, "" for none. BM_ECONF for several. */
int process_listen_socket(char out[16]) BM_MUST_CHECK;
/* The status to exit with for an error of the start, from sysexits.h. */
int process_exit_status(int error);

#endif
