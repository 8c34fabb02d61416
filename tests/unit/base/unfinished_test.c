/* Files under way: one maker at a time, nothing of them after a signal, and who is killed harms
 * nobody. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "base/unfinished.h"
#include "tempdir.h"

struct place {
	char dir[64], path[96], part[128];
};

static int setup(void **state)
{
	struct place *place = calloc(1, sizeof(*place));

	assert_non_null(place);
	assert_int_equal(tempdir_make(TEMPDIR_DISK, place->dir), 0);
	snprintf(place->path, sizeof(place->path), "%s/f", place->dir);
	snprintf(place->part, sizeof(place->part), "%s.part", place->path);
	*state = place;
	return 0;
}

static int teardown(void **state)
{
	struct place *place = *state;

	unlink(place->path);
	unlink(place->part);
	assert_int_equal(rmdir(place->dir), 0);
	free(place);
	return 0;
}

/* A program that has begun the file, with the signals blocked as in the daemon. */
static pid_t begin(const struct place *place, int ready[2])
{
	pid_t pid;
	int fd;

	assert_int_equal(pipe(ready), 0);
	pid = fork();
	assert_true(pid >= 0);
	if (!pid) {
		sigset_t all;

		sigfillset(&all);
		sigprocmask(SIG_BLOCK, &all, NULL);
		unfinished_end_on_signals();
		if (!unfinished_open(place->path, &fd) && !file_write_full(fd, "too long", 8) &&
		    write(ready[1], "", 1) == 1)
			pause();
		_exit(1);
	}
	assert_int_equal(read(ready[0], &(char){0}, 1), 1);
	return pid;
}

static void test_ended(void **state)
{
	static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGKILL};
	const struct place *place = *state;
	int status, ready[2], fd;

	for (size_t i = 0; i < 4; i++) {
		pid_t pid = begin(place, ready);

		assert_int_equal(unfinished_open(place->path, &fd), BM_EIO);
		assert_int_equal(errno, EBUSY);
		assert_int_equal(kill(pid, signals[i]), 0);
		assert_int_equal(waitpid(pid, &status, 0), pid);
		assert_true(WIFSIGNALED(status) && WTERMSIG(status) == signals[i]);
		assert_int_equal(!access(place->part, F_OK), signals[i] == SIGKILL);
		assert_int_not_equal(access(place->path, F_OK), 0);
		close(ready[0]);
		close(ready[1]);
	}
}

static void test_kept(void **state)
{
	const struct place *place = *state;
	uint8_t *data;
	size_t len;
	int fd;

	assert_int_equal(file_write_new(place->part, "of a killed program", 19, 0600), 0);
	assert_int_equal(unfinished_open(place->path, &fd), 0);
	assert_int_equal(file_write_full(fd, "whole", 5), 0);
	assert_int_equal(unfinished_keep(place->path, fd), 0);
	close(fd);
	unfinished_remove();
	assert_int_equal(file_read(place->path, 32, &data, &len), 0);
	assert_string_equal((char *)data, "whole");
	free(data);
	assert_int_equal(unfinished_open(place->path, &fd), BM_EIO);
	assert_int_equal(errno, EEXIST);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_kept, setup, teardown),
		cmocka_unit_test_setup_teardown(test_ended, setup, teardown),
	};

	return cmocka_run_group_tests_name("unfinished", tests, NULL, NULL);
}
