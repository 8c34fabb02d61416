/* The processors that a process may use, not those of its machine. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/processors.h"
#include "tempdir.h"

static void test_affinity(void **state)
{
	int status;
	pid_t pid = fork();

	(void)state;
	assert_true(pid >= 0);
	if (!pid) {
		cpu_set_t one;

		CPU_ZERO(&one);
		CPU_SET(sched_getcpu(), &one);
		_exit(sched_setaffinity(0, sizeof(one), &one) ? 99 : (int)processors_count());
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(WEXITSTATUS(status), 1);
}

static void put_limit(const char *groups, const char *group, const char *setting, const char *limit)
{
	char path[256];
	FILE *file;

	snprintf(path, sizeof(path), "%s%s", groups, group);
	assert_true(!mkdir(path, 0700) || !access(path, F_OK));
	strcat(path, setting);
	file = fopen(path, "we");
	assert_non_null(file);
	fputs(limit, file);
	assert_int_equal(fclose(file), 0);
}

/* A container on a large machine has the group "/"; a service of systemd is some levels below. */
static void test_control_groups(void **state)
{
	char groups[] = "/tmp/biomatch-groups-XXXXXX";

	(void)state;
	assert_non_null(mkdtemp(groups));
	assert_int_equal(processors_limit(groups, "/"), UINT_MAX);
	put_limit(groups, "", "/cpu.max", "400000 100000\n");
	put_limit(groups, "/pod", "/cpu.max", "150000 100000\n");
	put_limit(groups, "/pod/service", "/cpu.max", "max 100000\n");
	assert_int_equal(processors_limit(groups, "/"), 4);
	assert_int_equal(processors_limit(groups, "/pod"), 2);
	assert_int_equal(processors_limit(groups, "/pod/service"), 2);
	assert_int_equal(processors_limit(groups, "/other/service"), 4);
	assert_int_equal(processors_memory_limit(groups, "/pod/service"), UINT64_MAX);
	put_limit(groups, "/pod", "/memory.max", "8589934592\n");
	put_limit(groups, "/pod/service", "/memory.max", "max\n");
	assert_int_equal(processors_memory_limit(groups, "/pod/service"), UINT64_C(8) << 30);
	assert_int_equal(tempdir_remove(groups), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_affinity),
		cmocka_unit_test(test_control_groups),
	};

	return cmocka_run_group_tests_name("processors", tests, NULL, NULL);
}
