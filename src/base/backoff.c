#include "backoff.h"

#include <sys/param.h>
#include <sys/random.h>

#include "clock.h"

uint32_t backoff_jitter_ms(uint32_t ms)
{
	uint32_t drawn;

	/* Early in a boot the kernel has no random numbers yet. */
	if (getrandom(&drawn, sizeof(drawn), GRND_NONBLOCK) != sizeof(drawn))
		drawn = (uint32_t)clock_monotonic_ns();
	return (uint32_t)MIN((uint64_t)ms + drawn % (ms / 2 + 1), UINT32_MAX);
}

uint32_t backoff_ms(uint32_t first_ms, uint32_t longest_ms, unsigned earlier_failures)
{
	const uint64_t doubled = (uint64_t)first_ms << MIN(earlier_failures, 31);

	return backoff_jitter_ms((uint32_t)MIN(doubled, longest_ms));
}
