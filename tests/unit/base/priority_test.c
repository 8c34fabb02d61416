/* What is asked of the scheduler, as far as it can be seen from here. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <threads.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/priority.h"

#define NEIGHBOUR_NS (8 * CLOCK_NS_PER_MS)

static _Atomic unsigned yields;

/* In place of the C library's: a neighbour accepts each offer, and keeps the processor. */
void thrd_yield(void)
{
	struct timespec left = {.tv_nsec = NEIGHBOUR_NS};

	yields++;
	while (nanosleep(&left, &left))
		;
}

static int nice_of_thread(void)
{
	errno = 0;
	return getpriority(PRIO_PROCESS, 0);
}

static void *stand_behind(void *arg)
{
	int *nice = arg;

	priority_behind();
	*nice = nice_of_thread();
	return NULL;
}

static void *be_prompt(void *arg)
{
	int *nice = arg;

	priority_prompt();
	*nice = nice_of_thread();
	return NULL;
}

static int nice_in(void *(*run)(void *arg))
{
	pthread_t thread;
	int nice = -1;

	assert_int_equal(pthread_create(&thread, NULL, run, &nice), 0);
	assert_int_equal(pthread_join(thread, NULL), 0);
	return nice;
}

static void test_of_one_thread_alone(void **state)
{
	int before = nice_of_thread();

	(void)state;
	assert_int_equal(nice_in(be_prompt), before);
	assert_true(nice_in(stand_behind) >= 5);
	assert_int_equal(nice_of_thread(), before);
}

static void test_makes_up_for_an_offer(void **state)
{
	const int64_t began_ns = clock_thread_ns();

	(void)state;
	while (yields < 4)
		priority_offer();
	assert_true(clock_thread_ns() - began_ns >= 3 * NEIGHBOUR_NS);
}

static void test_offers_until_told(void **state)
{
	struct itimerval timer;

	(void)state;
	assert_int_equal(priority_offer_always(true), 0);
	/* Each alarm ends a wait. */
	for (int i = 0; i < 3; i++) {
		assert_int_equal(pause(), -1);
		assert_int_equal(errno, EINTR);
	}
	assert_int_equal(priority_offer_always(false), 0);
	assert_int_equal(getitimer(ITIMER_REAL, &timer), 0);
	assert_false(timerisset(&timer.it_value));
	priority_offer();
}

/* The signal is blocked, so only a poll can offer, or set the timer once it has run out. */
static void test_polls_replace_the_alarm(void **state)
{
	const unsigned before = yields;
	sigset_t alarm;
	int signal;

	(void)state;
	priority_poll();
	assert_int_equal(yields, before);
	sigemptyset(&alarm);
	sigaddset(&alarm, SIGALRM);
	assert_int_equal(sigprocmask(SIG_BLOCK, &alarm, NULL), 0);
	assert_int_equal(priority_offer_always(true), 0);
	assert_int_equal(sigwait(&alarm, &signal), 0);
	while (yields < before + 2)
		priority_poll();
	assert_int_equal(sigwait(&alarm, &signal), 0);
	assert_int_equal(priority_offer_always(false), 0);
	assert_int_equal(sigprocmask(SIG_UNBLOCK, &alarm, NULL), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_of_one_thread_alone),
		cmocka_unit_test(test_makes_up_for_an_offer),
		cmocka_unit_test(test_offers_until_told),
		cmocka_unit_test(test_polls_replace_the_alarm),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
