#include "opener.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "subprocess.h"

#define OPENER_POLL_MS 10

/*
 * The command may contain a password. So the shell gets it in the environment, which other users
 * cannot read, and its output is discarded.
 */
static pid_t opener_spawn(const struct opener *opener)
{
	static const char *const argv[] = {"/bin/sh", "-c", ("eval \"$" OPENER_COMMAND "\""), NULL};
	char subject[sizeof(OPENER_SUBJECT "=") + LATCH_SUBJECT_MAX], *command;
	pid_t pid;

	if (asprintf(&command, OPENER_COMMAND "=%s", opener->command) < 0)
		return -1;
	snprintf(subject, sizeof(subject), OPENER_SUBJECT "=%s", opener->passage.subject);
	pid = subprocess_start(SUBPROCESS_TRUSTED, argv, (const char *[]){command, subject, NULL},
			       (const int[]){-1, -1, -1, -1});
	free(command);
	return pid;
}

/* Returns true if the command ends in time. It is not reaped, so its group's id stays ours. */
static bool opener_await(const struct opener *opener, pid_t pid)
{
	const int64_t deadline_ns = clock_monotonic_ns() + opener->timeout_ms * CLOCK_NS_PER_MS;
	siginfo_t info = {0};

	while (!waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) && !info.si_pid) {
		if (clock_monotonic_ns() >= deadline_ns)
			return false;
		(void)poll(NULL, 0, OPENER_POLL_MS);
	}
	return true;
}

static void *opener_run(void *ctx)
{
	struct opener *opener = ctx;
	const pid_t pid = opener_spawn(opener);
	const bool is_in_time = pid < 0 || opener_await(opener, pid);
	const int status = pid < 0 ? -1 : subprocess_end(pid);
	char text[128] = "opened";

	if (pid < 0)
		snprintf(text, sizeof(text), "the command cannot be started: %m");
	else if (!is_in_time)
		snprintf(text, sizeof(text),
			 "the command was killed after --open-timeout; check the relay");
	else if (status)
		snprintf(text, sizeof(text),
			 "the command failed with status %d; run it by hand to see why", status);
	fprintf(stderr, "biomatch: passage %" PRIu64 ": %s\n", opener->passage.number, text);
	opener->is_running = false;
	return NULL;
}

void opener_finish(struct opener *opener)
{
	if (opener->has_thread)
		pthread_join(opener->thread, NULL);
	opener->has_thread = false;
}

bool opener_start(struct opener *opener, const struct latch_passage *passage)
{
	if (opener->is_running)
		return false;
	opener_finish(opener);
	opener->passage = *passage;
	opener->is_running = true;
	opener->has_thread = !pthread_create(&opener->thread, NULL, opener_run, opener);
	if (!opener->has_thread)
		opener->is_running = false;
	return opener->has_thread;
}
