/* What the daemon makes of its process: each in a child, as there is no way back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemon/process.h"

#define GUEST 12345

static void assert_in_child(bool (*holds)(void))
{
	int status;
	pid_t pid = fork();

	assert_true(pid >= 0);
	if (!pid)
		_exit(holds() ? 0 : 1);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
}

/* A store file must not become standard error, nor reach a program that is started. */
static bool has_safe_descriptors(void)
{
	int inherited = open("/dev/null", O_RDONLY), fd;

	close(STDIN_FILENO);
	close(STDERR_FILENO);
	process_harden();
	fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
	return fd > STDERR_FILENO && fcntl(STDERR_FILENO, F_GETFD) >= 0 &&
	       (fcntl(inherited, F_GETFD) & FD_CLOEXEC);
}

/* The signal to end waits for main; a reader that hangs up ends nobody. */
static bool keeps_signals_for_main(void)
{
	sigset_t pending;
	int ends[2];

	process_harden();
	if (raise(SIGTERM) || sigpending(&pending) || pipe(ends) || close(ends[0]))
		return false;
	return sigismember(&pending, SIGTERM) && write(ends[1], "", 1) < 0;
}

static bool makes_private_files(void)
{
	char path[] = "/tmp/biomatch-process-XXXXXX", file[64];
	struct stat st = {0};
	int fd;

	process_harden();
	if (!mkdtemp(path))
		return false;
	snprintf(file, sizeof(file), "%s/file", path);
	fd = open(file, O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
	if (fd >= 0)
		fstat(fd, &st);
	unlink(file);
	rmdir(path);
	return (st.st_mode & 0777) == 0600;
}

static bool becomes_owner_for_good(void)
{
	char path[] = "/tmp/biomatch-process-XXXXXX";
	bool ok = mkdtemp(path) && !chown(path, GUEST, GUEST);
	pid_t pid = fork();
	int status;

	if (!pid) {
		ok = ok && !process_become_owner(path);
		_exit(ok && getuid() == GUEST && getegid() == GUEST && !getgroups(0, NULL) &&
				      setuid(0)
			      ? 0
			      : 1);
	}
	ok = pid > 0 && waitpid(pid, &status, 0) == pid && !status;
	return !rmdir(path) && ok;
}

static void test_hardened(void **state)
{
	(void)state;
	assert_in_child(has_safe_descriptors);
	assert_in_child(keeps_signals_for_main);
	assert_in_child(makes_private_files);
}

static void test_becomes_owner(void **state)
{
	(void)state;
	if (geteuid()) /* only root can become others */
		skip();
	assert_in_child(becomes_owner_for_good);
}

static bool listens(const char *sockets, int expected, const char *name)
{
	char pid[16], out[16];

	snprintf(pid, sizeof(pid), "%d", getpid());
	setenv("LISTEN_PID", pid, 1);
	setenv("LISTEN_FDS", sockets, 1);
	if (dup2(STDOUT_FILENO, 3) != 3 || dup2(STDOUT_FILENO, 4) != 4)
		return false;
	return process_listen_socket(out) == expected && !strcmp(out, name) &&
	       !getenv("LISTEN_FDS");
}

static bool takes_one_socket(void)
{
	return listens("1", 0, "fd:3");
}

static bool refuses_two_sockets(void)
{
	return listens("2", BM_ECONF, "");
}

static void test_sockets_of_systemd(void **state)
{
	char out[16];

	(void)state;
	assert_int_equal(process_listen_socket(out), 0);
	assert_string_equal(out, "");
	assert_in_child(takes_one_socket);
	assert_in_child(refuses_two_sockets);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_hardened),
		cmocka_unit_test(test_becomes_owner),
		cmocka_unit_test(test_sockets_of_systemd),
	};

	return cmocka_run_group_tests_name("process", tests, NULL, NULL);
}
