/* Starting programs: their descriptors, signals and exit statuses. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "base/spawning.h"

#define SHELL(script) .argv = ((const char *[]){"sh", "-c", script, NULL})

static void expect(const struct spawn *how, const char *printed, int status)
{
	char text[64] = "";
	int output;
	const pid_t pid = spawn_start(how, &output);

	assert_int_equal(spawn_wait(pid), status);
	assert_true(read(output, text, sizeof(text) - 1) >= 0);
	assert_string_equal(text, printed);
	close(output);
}

/* The pipe covers the caller's 1 and 2, which the child still gets under other numbers. */
static void test_descriptors(void **state)
{
	FILE *file = tmpfile();
	const int error = dup(STDERR_FILENO);
	char text[8] = "";

	(void)state;
	assert_non_null(file);
	assert_int_equal(dup2(fileno(file), STDERR_FILENO), STDERR_FILENO);
	expect(&(struct spawn){SHELL("cat; echo a; echo b >&2; echo c >&3; exit 7"),
			       .fds = {SPAWN_NULL, SPAWN_PIPE, SPAWN_PIPE, STDERR_FILENO},
			       .n_fds = 4},
	       "a\nb\n", 7);
	assert_int_equal(dup2(error, STDERR_FILENO), STDERR_FILENO);
	assert_int_equal(pread(fileno(file), text, sizeof(text), 0), 2);
	assert_string_equal(text, "c\n");
	expect(&(struct spawn){SHELL("ls /proc/$$/fd; :"),
			       .fds = {SPAWN_NULL, SPAWN_PIPE, SPAWN_NULL}, .n_fds = 3,
			       .closes_others = true},
	       "0\n1\n2\n", 0);
	close(error);
	fclose(file);
}

static void test_signals(void **state)
{
	struct spawn how = {SHELL("kill -PIPE $$; echo alive"), .fds = {SPAWN_SAME, SPAWN_PIPE},
			    .n_fds = 2};
	sigset_t all;

	(void)state;
	assert_true(signal(SIGPIPE, SIG_IGN) != SIG_ERR);
	expect(&how, "alive\n", 0);
	sigfillset(&all);
	how.defaults = &all;
	expect(&how, "", 128 + SIGPIPE);
}

static void test_missing_program(void **state)
{
	const struct spawn how = {SHELL(":"), .path = "/dev/null/sh"};

	(void)state;
	assert_int_equal(spawn_start(&how, NULL), -1);
	assert_int_equal(errno, ENOTDIR);
	assert_int_equal(spawn_wait(-1), -1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_descriptors),
		cmocka_unit_test(test_signals),
		cmocka_unit_test(test_missing_program),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
