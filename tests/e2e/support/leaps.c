/*
 * Preloaded into programs, it adds the seconds in the file LEAPS to the date and to the time since
 * the boot. So a daemon believes a leap, and its jobs' rests are over, as if it had been idle.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static pthread_once_t leaps_once = PTHREAD_ONCE_INIT;
static const _Atomic int64_t *leaps_mapped;
static __typeof__(clock_gettime) *real_gettime;
static __typeof__(pthread_cond_timedwait) *real_timedwait;
static __typeof__(pthread_cond_clockwait) *real_clockwait;
static __typeof__(sigtimedwait) *real_sigtimedwait;

static void leaps_open(void)
{
	const char *path = getenv("LEAPS");
	const int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;

	if (fd < 0)
		abort();
	leaps_mapped = mmap(NULL, sizeof(*leaps_mapped), PROT_READ, MAP_SHARED, fd, 0);
	if (leaps_mapped == MAP_FAILED)
		abort();
	close(fd);
	real_gettime = (__typeof__(real_gettime))dlsym(RTLD_NEXT, "clock_gettime");
	real_timedwait = (__typeof__(real_timedwait))dlsym(RTLD_NEXT, "pthread_cond_timedwait");
	real_clockwait = (__typeof__(real_clockwait))dlsym(RTLD_NEXT, "pthread_cond_clockwait");
	real_sigtimedwait = (__typeof__(real_sigtimedwait))dlsym(RTLD_NEXT, "sigtimedwait");
}

static int64_t leaps_seconds(void)
{
	pthread_once(&leaps_once, leaps_open);
	return *leaps_mapped;
}

/* A deadline from before a leap may lie before the kernel's boot. */
static struct timespec leaps_undo(struct timespec deadline)
{
	deadline.tv_sec -= leaps_seconds();
	if (deadline.tv_sec < 0)
		deadline.tv_sec = 0;
	return deadline;
}

int clock_gettime(clockid_t id, struct timespec *out)
{
	const int64_t seconds = leaps_seconds();
	const int result = real_gettime(id, out);

	if (!result && (id == CLOCK_REALTIME || id == CLOCK_MONOTONIC || id == CLOCK_BOOTTIME))
		out->tv_sec += seconds;
	return result;
}

int gettimeofday(struct timeval *restrict out, void *restrict zone)
{
	struct timespec now;

	(void)zone;
	if (clock_gettime(CLOCK_REALTIME, &now))
		return -1;
	TIMESPEC_TO_TIMEVAL(out, &now);
	return 0;
}

time_t time(time_t *out)
{
	struct timespec now;

	if (clock_gettime(CLOCK_REALTIME, &now))
		return -1;
	if (out)
		*out = now.tv_sec;
	return now.tv_sec;
}

int pthread_cond_timedwait(pthread_cond_t *signal, pthread_mutex_t *lock,
			   const struct timespec *deadline)
{
	const struct timespec real = leaps_undo(*deadline);

	return real_timedwait(signal, lock, &real);
}

int pthread_cond_clockwait(pthread_cond_t *signal, pthread_mutex_t *lock, clockid_t id,
			   const struct timespec *deadline)
{
	const struct timespec real = leaps_undo(*deadline);

	return real_clockwait(signal, lock, id, &real);
}

/* A daemon starts its jobs after each such wait of a second. Shorter waits save the test's time. */
int sigtimedwait(const sigset_t *signals, siginfo_t *from, const struct timespec *timeout)
{
	static const struct timespec tick = {.tv_nsec = 300000000};

	pthread_once(&leaps_once, leaps_open);
	return real_sigtimedwait(signals, from, timeout && timeout->tv_sec ? &tick : timeout);
}
