#include "priority.h"

#include <errno.h>
#include <linux/sched.h>
#include <linux/sched/types.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <threads.h>
#include <unistd.h>

#include "clock.h"

/* Enough for a turn of a network thread; the scheduler's own are 0.7 ms and more. */
#define PROMPT_SLICE_NS (CLOCK_NS_PER_MS * 3 / 10)
/* Each step takes a tenth of the share (sched(7), nice). */
#define BEHIND_NICE 5
#define OFFER_US    500
/* A poll puts the alarm off beyond the kernel's next tick, so the hardware's timer is not set. */
#define OFFER_POLLED_US 5000
/* The most that a thread computes between two offers; several slices of the scheduler. */
#define OFFER_MAX_NS (16 * CLOCK_NS_PER_MS)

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
	if (getpriority(PRIO_PROCESS, 0) < BEHIND_NICE)
		(void)setpriority(PRIO_PROCESS, 0, BEHIND_NICE);
}

/* A thread that defers sleeps after this much work, and for this long at most. */
#define DEFER_WORK_NS  (CLOCK_NS_PER_MS / 2)
#define DEFER_SLEEP_NS (250 * CLOCK_NS_PER_MS)
/*
 * It sleeps this many times as long as it has computed. The factor is large, so that it also works
 * under a small CPU quota.
 */
#define DEFER_TIMES 100

static _Thread_local bool defers;
static _Atomic int64_t claimed_until_ns;

void priority_defer(void)
{
	defers = true;
}

void priority_claim(int64_t until_ns)
{
	atomic_store(&claimed_until_ns, until_ns);
}

bool priority_is_claimed(void)
{
	return clock_monotonic_ns() < atomic_load(&claimed_until_ns);
}

static void priority_make_way(int64_t used_ns)
{
	static _Thread_local int64_t since_ns;

	if (used_ns - since_ns < DEFER_WORK_NS)
		return;
	if (priority_is_claimed())
		(void)thrd_sleep(&(struct timespec){0, MIN(DEFER_TIMES * (used_ns - since_ns),
							   DEFER_SLEEP_NS)},
				 NULL);
	since_ns = used_ns;
}

/*
 * An offer that is accepted costs the rest of the slice. Unlimited, offers would leave a thread a
 * fraction of its share beside a program that makes none. So it first makes up for the last one.
 */
void priority_offer(void)
{
	static _Thread_local int64_t due_ns;
	const int64_t used_ns = clock_thread_ns(); /* enters the kernel, too */
	int64_t away_ns;

	if (defers)
		priority_make_way(used_ns);
	if (used_ns < due_ns)
		return;
	away_ns = -clock_monotonic_ns();
	thrd_yield();
	away_ns += clock_monotonic_ns();
	due_ns = used_ns + MIN(away_ns, OFFER_MAX_NS);
}

/* A short record is counted as longer, since handling it takes some time, too. */
#define WORK_BYTES  (32 << 10)
#define WORK_RECORD 128

bool priority_work(size_t len)
{
	static _Thread_local size_t done;

	done += len + WORK_RECORD;
	if (done < WORK_BYTES)
		return false;
	done = 0;
	priority_offer();
	return true;
}

static volatile sig_atomic_t offering;

/* Once; 0 for never. */
static int priority_offer_in(int64_t us)
{
	const struct itimerval timer = {.it_value.tv_usec = us};

	return setitimer(ITIMER_REAL, &timer, NULL) ? BM_EINTERNAL : 0;
}

/* The time to the next offer begins when this one has ended, so that some is left to compute. */
static void alarmed(int signal)
{
	const int saved = errno;

	(void)signal;
	priority_offer();
	if (offering)
		(void)priority_offer_in(OFFER_US);
	errno = saved;
}

void priority_poll(void)
{
	static int64_t due_ns;

	if (!offering || clock_monotonic_ns() < due_ns)
		return;
	(void)priority_offer_in(OFFER_POLLED_US);
	priority_offer();
	due_ns = clock_monotonic_ns() + OFFER_US * CLOCK_NS_PER_US;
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
