/* A process that offers its processor all the time still gets on beside one that never does. */
#include "base/priority.h"

#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

/* The neighbour computes a hundred times as much. */
#define WORK      20000000UL
#define NEIGHBOUR 100

static void compute(unsigned long steps)
{
	for (volatile unsigned long i = 0; i < steps; i++) {
	}
}

static void test_gets_on_beside_a_busy_neighbour(void **state)
{
	cpu_set_t one;
	pid_t neighbour;

	(void)state;
	CPU_ZERO(&one);
	CPU_SET(sched_getcpu(), &one);
	assert_int_equal(sched_setaffinity(0, sizeof(one), &one), 0);
	neighbour = fork();
	assert_true(neighbour >= 0);
	if (!neighbour) {
		compute(NEIGHBOUR * WORK);
		_exit(0);
	}
	priority_behind();
	assert_int_equal(priority_offer_always(true), 0);
	compute(WORK);
	assert_int_equal(priority_offer_always(false), 0);
	assert_int_equal(waitpid(neighbour, NULL, WNOHANG), 0);
	assert_int_equal(kill(neighbour, SIGKILL), 0);
	assert_int_equal(waitpid(neighbour, NULL, 0), neighbour);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_gets_on_beside_a_busy_neighbour)};

	return cmocka_run_group_tests_name("offer", tests, NULL, NULL);
}
