/*
 * Preloaded before libfaketime, it moves the time since the boot with the date. So alerts' waits
 * pass when a test moves its clock, while deadlines keep the real monotonic clock.
 */
#include <dlfcn.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define UPTIME_NS_PER_SEC INT64_C(1000000000)

static int64_t uptime_ns_of(struct timespec time)
{
	return time.tv_sec * UPTIME_NS_PER_SEC + time.tv_nsec;
}

int clock_gettime(clockid_t id, struct timespec *out)
{
	static __typeof__(clock_gettime) *_Atomic played_gettime;
	struct timespec played, real, uptime;
	int64_t ns;

	if (!played_gettime)
		played_gettime = (__typeof__(clock_gettime) *)dlsym(RTLD_NEXT, "clock_gettime");
	if (id != CLOCK_BOOTTIME)
		return played_gettime(id, out);
	if (played_gettime(CLOCK_REALTIME, &played) ||
	    syscall(SYS_clock_gettime, CLOCK_REALTIME, &real) ||
	    syscall(SYS_clock_gettime, CLOCK_BOOTTIME, &uptime))
		return -1;
	ns = uptime_ns_of(uptime) + uptime_ns_of(played) - uptime_ns_of(real);
	*out = (struct timespec){ns / UPTIME_NS_PER_SEC, ns % UPTIME_NS_PER_SEC};
	return 0;
}
