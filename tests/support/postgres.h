/*
 * A real PostgreSQL, a primary with a synchronous standby, for the tests of a file; see
 * tests/support/postgres. Each test has a database of its own.
 */
#ifndef TESTS_POSTGRES_H
#define TESTS_POSTGRES_H

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "tempdir.h"

static struct {
	char dir[64];
	FILE *life; /* the servers run as long as this is open */
} postgres;

static inline bool postgres_has(const char *name)
{
	char path[128];

	snprintf(path, sizeof(path), "%s/%s", postgres.dir, name);
	return !access(path, F_OK);
}

/* Group setup; the whole file is skipped where there is no PostgreSQL. */
static inline int postgres_start(void **state)
{
	char command[128];

	(void)state;
	assert_int_equal(tempdir_make(TEMPDIR_MEMORY, postgres.dir), 0);
	assert_int_equal(chmod(postgres.dir, 0755), 0);
	snprintf(command, sizeof(command), "exec setsid tests/support/postgres run %s",
		 postgres.dir);
	postgres.life = popen(command, "we");
	assert_non_null(postgres.life);
	while (!postgres_has("ready") && !postgres_has("missing")) {
		int status;

		assert_int_equal(waitpid(-1, &status, WNOHANG), 0);
		usleep(20000);
	}
	return 0;
}

static inline int postgres_stop(void **state)
{
	(void)state;
	pclose(postgres.life);
	return tempdir_remove(postgres.dir);
}

/* Runs SQL as the superuser on the primary (port 6401) or the standby (6402); the first line. */
static inline void postgres_ask(int port, const char *database, const char *sql, char out[256])
{
	char command[1024];
	FILE *answer;

	snprintf(command, sizeof(command), "psql -qXAt -h %s -p %d -U postgres -d %s -c \"%s\"",
		 postgres.dir, port, database, sql);
	answer = popen(command, "re");
	assert_non_null(answer);
	if (!fgets(out, 256, answer))
		out[0] = '\0';
	out[strcspn(out, "\n")] = '\0';
	while (fgetc(answer) != EOF)
		;
	assert_int_equal(pclose(answer), 0);
}

static inline void postgres_run(const char *database, const char *sql)
{
	char out[256];

	postgres_ask(6401, database, sql, out);
}

/* Signals the process that brings the standby what the primary writes. */
static inline void postgres_signal_standby(int signal)
{
	char pid[256] = "";

	/* There is none between the end of a connection and the next try. */
	for (int tries = 0; atoi(pid) <= 1; tries++) {
		assert_in_range(tries, 0, 6000);
		postgres_ask(6402, "postgres", "SELECT pid FROM pg_stat_wal_receiver", pid);
		usleep(20000);
	}
	assert_int_equal(kill(atoi(pid), signal), 0);
}

static inline void postgres_conninfo(const char *database, char out[256])
{
	snprintf(
		out, 256,
		"host=%s,%s port=6401,6402 user=postgres dbname=%s target_session_attrs=read-write",
		postgres.dir, postgres.dir, database);
}

#endif
