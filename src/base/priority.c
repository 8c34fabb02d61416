#include "priority.h"

#include <errno.h>
#include <linux/sched.h>
#include <linux/sched/types.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include "clock.h"

/* Enough for a turn of a network thread; the scheduler's own are 0.7 ms and more. */
#define PROMPT_SLICE_NS (CLOCK_NS_PER_MS * 3 / 10)
/* Each step takes a tenth of the share (sched(7), nice). */
#define BEHIND_NICE  5
#define OFFER_US     500
#define OFFER_MAX_US 4000

void priority_prompt(void)
{
	struct sched_attr attributes = {
		.size = sizeof(attributes),
		.sched_policy = SCHED_NORMAL,
		.sched_flags = SCHED_FLAG_RESET_ON_FORK,
		.sched_runtime = PROMPT_SLICE_NS,
	};

	attributes.sched_nice = getpriority(PRIO_PROCESS, 0);
	(void)syscall(SYS_sched_setattr, 0, &attributes, 0);
}

void priority_behind(void)
{
	/* Of the thread alone: Linux takes 0 for it, whatever POSIX says of processes. */
	(void)setpriority(PRIO_PROCESS, 0, BEHIND_NICE);
}

void priority_offer(void)
{
	(void)syscall(SYS_sched_yield);
}

static volatile sig_atomic_t offering;

/* Once; 0 for never. */
static int priority_offer_in(int64_t us)
{
	const struct itimerval timer = {.it_value.tv_usec = us};

	return setitimer(ITIMER_REAL, &timer, NULL) ? BM_EINTERNAL : 0;
}

/*
 * The time to the next offer begins when this one has ended: a periodic timer would be due again at
 * once, and leave no time to compute. A neighbour that keeps the processor long gets fewer offers.
 */
static void alarmed(int signal)
{
	const int saved = errno;
	const int64_t began_ns = clock_monotonic_ns();
	int64_t half_us;

	(void)signal;
	priority_offer();
	half_us = (clock_monotonic_ns() - began_ns) / 2000;
	if (offering)
		(void)priority_offer_in(MIN(MAX(half_us, OFFER_US), OFFER_MAX_US));
	errno = saved;
}

int priority_offer_always(bool on)
{
	const struct sigaction action = {.sa_handler = alarmed, .sa_flags = SA_RESTART};
	static bool installed;

	if (!installed && sigaction(SIGALRM, &action, NULL))
		return BM_EINTERNAL;
	installed = true;
	offering = on;
	return priority_offer_in(on ? OFFER_US : 0);
}
